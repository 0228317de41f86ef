http:
  routers:
    app:
      rule: Host(`proxy.example.com`)
      service: app
      middlewares: [edition]
      tls: {certResolver: acme}
  middlewares:
    edition:
      headers:
        customResponseHeaders: {X-Edition: edition-1}
  services:
    app:
      loadBalancer:
        servers: [{url: "http://app"}]

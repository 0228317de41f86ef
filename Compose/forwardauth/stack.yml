# yaml-language-server: $schema=./stack.schema.json
# An application that only signed-in users reach. The edge asks oauth2-proxy about each request, and oauth2-proxy sends
# strangers to your OpenID Connect provider. Register https://DOMAIN/oauth2/callback there as the redirect URL.
#
# Set STACK if you deploy it under another name. See Sources/Documentation/reference/traffic.md.
name: ${STACK:-private}

services:
  # Put your application here. It finds the user in the header X-Auth-Request-Email. Publish no port of it.
  web:
    image: traefik/whoami:v1.12.0
    command: [--port=8080]
    networks: [edge]
    deploy:
      labels:
        # Other tasks on the network could otherwise skip the sign-in.
        - com.swarmd.allow.from=/edge:8080
        - com.swarmd.ready.tcp=8080
        - traefik.enable=true
        - traefik.http.services.${STACK:-private}.loadbalancer.server.port=8080
        - traefik.http.routers.${STACK:-private}.rule=Host(`${DOMAIN:?set it to a host name that leads to the swarm}`)
        # Every router of the application needs this line.
        - traefik.http.routers.${STACK:-private}.middlewares=${STACK:-private}-auth
        # The full name, because any stack on the network can have a service `auth`.
        - traefik.http.middlewares.${STACK:-private}-auth.forwardauth.address=http://${STACK:-private}_auth:4180/
        - traefik.http.middlewares.${STACK:-private}-auth.forwardauth.trustforwardheader=false
        # Replaces what a client sends under these names, in each spelling that an application may take for them.
        - traefik.http.middlewares.${STACK:-private}-auth.forwardauth.authresponseheadersregex=(?i)^X.Auth.Request.

  auth:
    image: quay.io/oauth2-proxy/oauth2-proxy:v7.15.6
    environment:
      OAUTH2_PROXY_PROVIDER: oidc
      OAUTH2_PROXY_OIDC_ISSUER_URL: ${ISSUER:?set it to the URL of your OpenID Connect provider}
      OAUTH2_PROXY_CLIENT_ID: ${CLIENT_ID:?set it to the name of this application at the provider}
      OAUTH2_PROXY_EMAIL_DOMAINS: ${EMAIL_DOMAIN:?set it to the domain of the users who may enter}
      OAUTH2_PROXY_REDIRECT_URL: https://${DOMAIN}/oauth2/callback
      OAUTH2_PROXY_CODE_CHALLENGE_METHOD: S256
      OAUTH2_PROXY_INSECURE_OIDC_SKIP_NONCE: "false"
      OAUTH2_PROXY_WHITELIST_DOMAINS: ${DOMAIN}
      # A second tab then does not spoil a sign-in that is under way.
      OAUTH2_PROXY_COOKIE_CSRF_PER_REQUEST: "true"
      OAUTH2_PROXY_COOKIE_CSRF_PER_REQUEST_LIMIT: 5
      OAUTH2_PROXY_COOKIE_EXPIRE: 8h
      OAUTH2_PROXY_COOKIE_SAMESITE: lax
      OAUTH2_PROXY_SESSION_COOKIE_MINIMAL: "true"
      OAUTH2_PROXY_HTTP_ADDRESS: 0.0.0.0:4180
      OAUTH2_PROXY_REVERSE_PROXY: "true"
      OAUTH2_PROXY_SET_XAUTHREQUEST: "true"
      OAUTH2_PROXY_SILENCE_PING_LOGGING: "true"
      # The edge then gets status 202 for a user, and a redirect for a stranger.
      OAUTH2_PROXY_UPSTREAMS: static://202
      OAUTH2_PROXY_SKIP_PROVIDER_BUTTON: "true"
    secrets: [client_secret, cookie_secret]
    networks: [edge]
    deploy:
      replicas: 2
      update_config: {order: start-first, failure_action: rollback}
      labels:
        - com.swarmd.container.secret-env=OAUTH2_PROXY_CLIENT_SECRET=client_secret,OAUTH2_PROXY_COOKIE_SECRET=cookie_secret
        - com.swarmd.allow.from=/edge:4180
        - com.swarmd.ready.http=4180/ping
        - traefik.enable=true
        - traefik.http.services.${STACK:-private}-auth.loadbalancer.server.port=4180
        - traefik.http.routers.${STACK:-private}-auth.rule=Host(`${DOMAIN}`) && PathPrefix(`/oauth2/`)

networks:
  # `swarmctl edge enable` creates it.
  edge: {external: true}

secrets:
  client_secret:
    content: ${CLIENT_SECRET:?set it to the secret of this application at the provider}
  cookie_secret:
    content: ${COOKIE_SECRET:?set it to 32 random characters}

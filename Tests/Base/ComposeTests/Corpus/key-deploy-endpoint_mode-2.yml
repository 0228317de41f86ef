version: "3.11"
services:
  a:
    image: x
    deploy:
      endpoint_mode: dnsrr

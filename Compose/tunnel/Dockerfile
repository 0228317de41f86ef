# The image that `swarmctl tunnel add` builds.
FROM debian:13
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
      wireguard-tools wireguard-go nftables iproute2 dnsmasq-base \
 && rm -rf /var/lib/apt/lists/*
COPY --chmod=755 tunnel.sh /usr/local/bin/tunnel

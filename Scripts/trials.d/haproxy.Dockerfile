FROM debian:13
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends haproxy \
 && rm -rf /var/lib/apt/lists/*

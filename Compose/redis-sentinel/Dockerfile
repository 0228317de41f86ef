FROM debian:13
# The user's ID is fixed, because it owns the volumes.
RUN useradd --system --uid 999 --user-group redis && install -d -o redis -g redis /data \
 && apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends redis-server \
 && rm -rf /var/lib/apt/lists/*
USER redis

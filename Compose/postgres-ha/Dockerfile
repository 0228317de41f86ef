FROM debian:13
# The user's ID is fixed, because it owns the volumes. Patroni creates the database, so the package must not.
RUN useradd --system --uid 999 --user-group --home-dir /var/lib/postgresql postgres \
 && install -d -o postgres -g postgres /data \
 && mkdir /etc/postgresql-common && echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.conf \
 && apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
      postgresql-17 patroni python3-etcd etcd-server etcd-client curl \
 && rm -rf /var/lib/apt/lists/*
ENV PATH=/usr/lib/postgresql/17/bin:/usr/local/bin:/usr/bin
ENV LANG=C.UTF-8
ENV PATRONICTL_CONFIG_FILE=/etc/patroni.yml
USER postgres

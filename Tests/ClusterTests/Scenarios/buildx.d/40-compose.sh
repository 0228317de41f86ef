# `docker compose up --build` with a shared context, an inline Dockerfile and a secret, before and after an edit.
# shellcheck shell=bash disable=SC2154  # buildx.sh sets `clients`

compose() {
  mkdir -p shared inline
  printf '%s\n' 'FROM busybox:latest AS web' 'COPY web /word' 'FROM busybox:latest AS worker' 'COPY worker /word' \
    >shared/Dockerfile
  echo "web $clients" >shared/web
  echo "worker $clients" >shared/worker
  echo hunter2 >password
  cat >compose.yml <<END
name: $clients
x-small: &small {command: sleep 1000, network_mode: none, stop_signal: SIGKILL}
services:
  web: {<<: *small, build: {context: shared, target: web}}
  worker: {<<: *small, build: {context: shared, target: worker}}
  inline:
    <<: *small
    build:
      context: inline
      args: {CLIENTS: $clients}
      secrets: [password]
      dockerfile_inline: |
        FROM busybox:latest
        ARG CLIENTS
        RUN --mount=type=secret,id=password echo \$\$(cat /run/secrets/password) \$\$CLIENTS >/word
secrets: {password: {file: password}}
END
  words() { for service in web worker inline; do ctl exec "$clients-$service-1" cat /word; done | paste -sd,; }
  unedited() { ctl inspect --format '{{.Id}}' "$clients-worker-1" "$clients-inline-1"; }
  local before
  succeeds compose up --build --detach
  # Without buildx, Compose would fall back to the classic route.
  says '^#[0-9]+ DONE'
  is "the services' files" "web $clients,worker $clients,hunter2 $clients" "$(words)"
  before=$(unedited)
  echo edited >shared/web
  succeeds compose up --build --detach
  is "the files after an edit" "edited,worker $clients,hunter2 $clients" "$(words)"
  is "the containers of the other services" "$before" "$(unedited)"
  succeeds compose down
}

# Debian 13's Compose has no `service:` contexts, and builds in the order of `depends_on`.
chained() {
  project base 'COPY word /'
  mkdir app
  printf '%s\n' 'FROM chained-base' 'RUN cp /word /copy' >app/Dockerfile
  printf '%s\n' 'name: chained' 'services:' '  base: {build: base}' \
    '  app: {build: {context: app, additional_contexts: {chained-base: "service:base"}}}' >compose.yml
  for word in first second; do
    echo $word >base/word
    succeeds compose build --pull=false app
    is "the base of the $word build" $word "$(inside chained-app cat /copy)"
  done
  succeeds build --build-context chained-base=docker-image://chained-app -t replaced app
  is "the base that --build-context names" second "$(inside replaced cat /copy)"
  echo 'COPY missing /' >>base/Dockerfile
  refused missing docker compose build
}

with_each compose
with_clients conda chained

# Roles, stack limits, admission and the audit log apply to builds through buildx.
# The callers have client certificates, because buildx does not send the `HttpHeaders` that hold a token.
# shellcheck shell=bash disable=SC2154  # buildx.sh sets `clients`

audit() { ctl audit --actor "$actor" --action image.build --format '{{.Result}} {{.Stack}} {{.Name}}' | paste -sd,; }
has_last_build() { audit | finds site_web; }

rights() {
  local actor=$clients-ci
  ctl certificate-role set --role viewer viewer >/dev/null
  ctl certificate-role set --role deployer --stack site "$actor" >/dev/null
  project app 'COPY Dockerfile /'
  project failing 'COPY missing /'
  refused 'needs the right "build"' over_tls viewer docker build -t site_viewed app
  refused '\[name\]' over_tls "$actor" docker build -t rival_web app
  refused '\[host-network\]' over_tls "$actor" docker build -t site_host --network host app
  refused 'missing' over_tls "$actor" docker build -t site_failing failing
  over_tls "$actor" succeeds build -t site_web -t site/web:2 app
  is "the image's stack" site "$(ctl image inspect -f '{{index .Config.Labels "com.swarmd.built.stack"}}' site_web)"
  refused 'needs the r' over_tls "$actor" docker builder prune --force
  for image in site_viewed rival_web site_host; do
    if has_image $image; then fail "the refused build of $image gave an image"; fi
  done

  eventually 20 "the audit log has the last build" has_last_build
  is "the audit log" "refused site rival_web,refused site site_host,failed site site_failing,ok site site_web site/web:2" \
    "$(audit)"
  # Neither a refusal nor a probe may start BuildKit's own container.
  is "the node's containers" "" "$(ctl ps --all --quiet)"
}

with_each rights

# The options of `docker build` that work, those that are refused by name, and the commands about the builder.
# shellcheck shell=bash disable=SC2016,SC2154  # Dockerfiles expand their own variables, and buildx.sh sets `clients`

options() {
  mkdir app
  cat >app/Dockerfile <<'END'
FROM busybox:latest AS app
ARG WORD FROM_VARIABLE
RUN --mount=type=secret,id=file --mount=type=secret,id=variable \
  echo "$WORD,$FROM_VARIABLE,$(cat /run/secrets/file),$(cat /run/secrets/variable)" >/result; \
  cat /proc/sys/kernel/random/uuid >/stamp
FROM missing AS unused
END
  echo hunter2 >password
  export FROM_VARIABLE=$clients SECRET=hunter3
  local first app=(--target app --build-arg 'WORD=a=b c' --build-arg FROM_VARIABLE --label 'team=red, blue'
    --secret 'id=file,src=password' --secret 'id=variable,env=SECRET' app)
  succeeds build -t app -t team/app:2 --iidfile id --metadata-file metadata "${app[@]}"
  if finds hunter output; then fail "a secret is in the output: $(cat output)"; fi
  first=$(image_id app)
  is "the arguments and secrets" "a=b c,$clients,hunter2,hunter3" "$(inside app sh -c 'cat /result /run/secrets/* 2>/dev/null')"
  is "the label" "red, blue" "$(ctl image inspect --format '{{.Config.Labels.team}}' app)"
  is "the second tag" "$first" "$(image_id team/app:2)"
  is "--iidfile" "$first" "$(<id)"
  is "--metadata-file" "$first" "$(jq -r '."containerimage.digest"' metadata)"
  is "all output of -q, from the cache" "$first" "$(docker build -q "${app[@]}" 2>&1)"
  succeeds buildx build --load --no-cache --platform "linux/$(dpkg --print-architecture)" -t app "${app[@]}"
  [ "$(inside app cat /stamp)" != "$(inside "$first" cat /stamp)" ] || fail "--no-cache did not run the step again"
}

refusals() {
  local other=linux/s390x
  project app
  mkdir more
  ssh-keygen -q -t ed25519 -N '' -f key
  # The daemon's own words must name the option: buildx repeats none of its command line.
  refuses() { refused "$1" docker build -t unwanted "${@:2}" app; }
  [ "$clients" = debian13 ] || refuses --check --check
  refuses --ssh --ssh default=key
  refuses '--output.*local|local.*--output' --output type=local,dest=result
  refuses '--output.*tar|tar.*--output' --output type=tar,dest=result.tar
  refuses --build-context --build-context more=more
  refuses "not for $other" --platform $other
  refuses --no-cache-filter --no-cache-filter app
  refused 'Dockerfile' docker build -t unwanted more
  if has_image unwanted; then fail "a refused build gave an image"; fi
  succeeds build --cache-from "$registry/app:cache" -t "warned:$clients" app
  says '[Ww]arning.*cache-?from|WARN.*cache-?from'
  has_image "warned:$clients" || fail "no image with --cache-from"
}

builder() {
  local caches=$CLUSTER_DIR/n1/data/builds/cache
  project app 'COPY Dockerfile /'
  succeeds build app
  succeeds buildx ls
  says "default +running .*linux/$(dpkg --print-architecture)"
  succeeds buildx inspect
  says '^Driver: +docker$'
  says '^Status: +running$'
  succeeds buildx du
  says '^Total:\s+[1-9]'
  succeeds builder prune --force --filter until=24h
  says '^Total:\s+0B'
  [ -n "$(ls "$caches")" ] || fail "a prune of old caches removed a new one"
  succeeds builder prune --force
  says '^Total:\s+[1-9]'
  is "the caches after pruning" "" "$(ls "$caches")"
}

classic() {
  project app 'COPY word /'
  echo classic >app/word
  DOCKER_BUILDKIT=0 succeeds build -t classic app
  is "the image of DOCKER_BUILDKIT=0" classic "$(inside classic cat /word)"
  # CapRover names BuildKit's version, and sends the context in the request.
  echo posted >app/word
  tar -cf context.tar -C app .
  api 1 '/v1.44/build?t=posted&version=2' -H 'Content-Type: application/tar' --data-binary @context.tar >output
  says 'Successfully tagged posted'
  is "the image of version=2" posted "$(inside posted cat /word)"
}

with_each options
with_each refusals
with_each builder
with_clients conda classic

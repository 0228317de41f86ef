# buildx's built-in policy lets a plain build pass, and a user's policy decides on every source of the build.
# Debian 13's buildx has no policies.
# shellcheck shell=bash

# policy FILE RULE...: allows the sources that meet one of the rules.
policy() {
  local rules=("${@:2}")
  printf '%s\n' 'package docker' 'default allow := false' "${rules[@]/#/allow if }" \
    'decision := {"allow": allow, "deny_msg": ["not on the list"]}' >"$1"
}

policies() {
  local busybox='input.image.repo == "busybox"'
  project app 'COPY Dockerfile /'
  project download 'ADD http://198.18.0.200:1/file /'
  project repository 'ADD http://198.18.0.200:1/app.git#v1 /'
  BUILDX_DEFAULT_POLICY=1 succeeds build -t checked app
  has_image checked || fail "no image with the built-in policy"

  policy app/Dockerfile.rego input.local "$busybox"
  BUILDX_DEFAULT_POLICY=1 succeeds build -t allowed app
  policy app/Dockerfile.rego input.local
  BUILDX_DEFAULT_POLICY=1 refused 'does not allow docker-image://docker.io/library/busybox:latest: not on the list' \
    docker build -t denied app
  succeeds build --policy disabled=true app
  policy app/Dockerfile.rego "$busybox"
  refused 'does not allow local://' docker build -t denied app
  policy app/Dockerfile.rego input.local 'input.image.hasProvenance'
  refused 'digest or signatures' docker build -t denied app
  policy download/other.rego input.local "$busybox"
  refused 'does not allow http://198.18.0.200:1/file' docker build -t denied --policy filename=other.rego download
  policy repository/Dockerfile.rego input.local "$busybox"
  refused 'does not allow git://198.18.0.200:1/app.git#v1' docker build -t denied repository
  if has_image denied; then fail "a build that its policy denies gave an image"; fi
}

with_clients conda policies

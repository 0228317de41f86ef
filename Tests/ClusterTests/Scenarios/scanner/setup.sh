# What the scanner's scenario and its benchmark share: a registry, Trivy's database in it, and the template's files.
# shellcheck shell=bash disable=SC2154  # common.sh sets $root
registry=198.18.0.200:5000 work=$CLUSTER_DIR/scanner
export DAEMON_ARGS="--insecure-registry $registry" DOCKER_CONFIG=$work/login DATABASE=$registry/trivy-db:2

# publish_database DAYS [CVE:SEVERITY:PACKAGE:FIXED...]
publish_database() {
  cluster client python3 -B "$root/Tests/ClusterTests/Scenarios/scanner/publish_database.py" "http://$registry/v2/trivy-db" "$1" \
    CVE-2026-1001:CRITICAL:openssl:3.0.2-1 CVE-2026-1002:MEDIUM:openssl:3.0.9-1 CVE-2026-1003:HIGH:zlib: "${@:2}"
}
# packages VERSION: dpkg's list, with that version of openssl.
packages() {
  printf 'Package: %s\nStatus: install ok installed\nArchitecture: all\nVersion: %s\n\n' openssl "$1" zlib 1.2-1
}
# import_with NODE NAME FOLDER: busybox with the folder's files.
import_with() {
  tar -C "$3" -xf "$CLUSTER_DIR/busybox.tar"
  tar -C "$3" -cf "$work/image.tar" .
  cluster ctl "$1" image import -c 'ENV PATH=/usr/local/bin:/usr/bin:/bin' -c 'CMD ["sleep", "100000"]' -c 'STOPSIGNAL SIGKILL' \
    - "$2" <"$work/image.tar" >/dev/null
}
# import_debian NODE NAME VERSION
import_debian() {
  mkdir -p "$work"/debian/{etc,var/lib/dpkg}
  printf 'ID=debian\nVERSION_ID="12"\n' >"$work/debian/etc/os-release"
  echo 12.9 >"$work/debian/etc/debian_version"
  packages "$3" >"$work/debian/var/lib/dpkg/status"
  import_with "$1" "$2" "$work/debian"
}
deploy_scanner() {
  ctl stack deploy --build --wait -c "$files/stack.yml" -c "$files/test.yml" scanner >"$work/deploy.log" 2>&1
}
# use_scanner MODE
use_scanner() {
  ctl policy image set --scanner http://127.0.0.1:4955 --scanner-token-file "$files/token" --scanner-timeout 1m \
    --scanner-exempt-stack scanner --scanner-mode "$1" >/dev/null
}

# Call it once the cluster is up. conda-forge's Trivy and this machine's Python stand in for the two base images.
prepare_scanner() {
  local trivy library
  trivy=$(conda_program trivy)
  mkdir -p "$work"/{trivy/usr/local/bin,python/tmp}
  cp "$trivy" "$work/trivy/usr/local/bin"
  import_with 1 "$(grep -o '^aquasec/trivy:[^ ]*' "$root/Compose/images.txt")" "$work/trivy"
  library=$(/usr/bin/python3 -c 'import os; print(os.path.dirname(os.__file__))')
  { echo /usr/bin/python3; ldd /usr/bin/python3 "$library"/lib-dynload/*.so | grep -o '[[:space:]]/[^ ]*'; } | sort -u |
    xargs cp -L --parents -t "$work/python"
  tar -C / -cf - --exclude 'config-*' --exclude test "${library#/}" | tar -C "$work/python" -xf -
  chmod 1777 "$work/python/tmp"
  import_with 1 "$(grep -o '^python:[^ ]*' "$root/Compose/images.txt")" "$work/python"
  rm -r "$work"/{trivy,python}

  htpasswd -Bbn tester secret >"$work/passwords"
  printf '%s\n' 'version: 0.1' 'storage: {inmemory: {}}' 'http: {addr: ":5000"}' \
    "auth: {htpasswd: {realm: test, path: $work/passwords}}" >"$work/registry.yml"
  serve_in_background client docker-registry serve "$work/registry.yml"
  eventually 30 "the registry" publish_database 0

  files=$work/files
  cp -r "$root/Compose/scanner" "$files"
  head -c 24 /dev/urandom | base64 >"$files/token"
  echo 'services: {server: {environment: {TRIVY_INSECURE: "true", TRIVY_USERNAME: tester, TRIVY_PASSWORD: secret}}}' \
    >"$files/test.yml"
}

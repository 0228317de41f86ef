# Programs of Debian 13 for tests on Debian 12. They are unpacked into the cache, and the system's packages stay as
# they are. The packages come from the machine's own Debian mirror, and apt verifies their signatures.

debian_mirror() (
  # apt knows the labels only after an update.
  # shellcheck disable=SC2016  # apt's own placeholder
  mirror=$({
    apt-get indextargets --format '$(REPO_URI)' 'Label: Debian'
    apt-get indextargets --format '$(REPO_URI)' --no-release-info 'Release: bookworm' 'Component: main'
  } | sed -n 1p)
  [ -n "$mirror" ] || { echo "apt's sources name no Debian mirror" >&2; exit 1; }
  echo "$mirror"
)

# debian_apt SUITE STATE apt-get|apt-cache ARGS...: runs it on that suite alone, with its state in the folder STATE.
debian_apt() (
  set -o pipefail
  suite=$1 state=$2 program=$3; shift 3
  if [ ! -e "$state/status" ]; then
    mirror=$(debian_mirror) || exit
    mkdir -p "$state"/{lists/partial,archives/partial,none}
    touch "$state/status"
    echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $suite main" >"$state/sources.list"
    # The machine's settings, such as its proxy, without the hooks that act on the system's own state.
    printf '#clear APT::Update::%s;\n' Pre-Invoke Post-Invoke Post-Invoke-Success >"$state/apt.conf"
  fi
  "$program" -qq -c "$state/apt.conf" -o "Dir::State=$state" -o "Dir::State::status=$state/status" \
    -o "Dir::Cache=$state" -o "Dir::Etc::SourceList=$state/sources.list" -o "Dir::Etc::SourceParts=$state/none" \
    -o "Dir::Etc::PreferencesParts=$state/none" -o APT::Default-Release= -o Acquire::Languages=none \
    -o Acquire::Retries=3 -o "APT::Sandbox::User=$(id -un)" "$@"
)

# debian_unpack SUITE FOLDER PACKAGE...: unpacks the packages and all that they depend on into FOLDER.
debian_unpack() (
  suite=$1 folder=$2; shift 2
  state=$(mktemp -d) || exit
  trap 'rm -rf "$state"' EXIT
  mkdir -p "$folder"
  debian_apt "$suite" "$state" apt-get update --error-on=any || exit
  debian_apt "$suite" "$state" apt-get install --download-only --no-install-recommends "$@" || exit
  for package in "$state"/archives/*.deb; do dpkg-deb --extract "$package" "$folder" || exit; done
)

# debian_relink FOLDER PROGRAM: makes PROGRAM use the loader and libraries in FOLDER, which must have patchelf.
# A wrapper that calls the loader would not do for a program that runs /proc/self/exe again.
debian_relink() {
  local loaders=("$1"/usr/lib/*-linux-gnu/ld-linux*.so.*)
  local libraries=${loaders[0]%/*}
  local patchelf=("${loaders[0]}" --library-path "$libraries" "$1/usr/bin/patchelf")
  # Unlike RUNPATH, RPATH also applies to the libraries' own dependencies.
  # In one call, or in the other order, patchelf 0.18 makes a Go program crash at its start.
  "${patchelf[@]}" --force-rpath --set-rpath "$libraries" "$2" &&
    "${patchelf[@]}" --set-interpreter "${loaders[0]}" "$2"
}

# debian13_buildah: prints a directory that holds only Debian 13's buildah, which is fetched on first use.
debian13_buildah() {
  local prefix=${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/swarmd/debian13-buildah
  mkdir -p "${prefix%/*}"
  (
    flock 9 || exit
    [ ! -x "$prefix/bin/buildah" ] || exit 0
    rm -rf "$prefix"
    buildah=$prefix/root/usr/bin/buildah helpers=$prefix/root/usr/lib/podman
    debian_unpack trixie "$prefix/root" buildah netavark patchelf || exit
    for program in "$buildah" "$helpers/netavark"; do
      debian_relink "$prefix/root" "$program" && "$program" --version >/dev/null || exit
    done
    # This buildah does not start without netavark, which it does not look for on PATH.
    printf '#!/bin/sh\nCONTAINERS_HELPER_BINARY_DIR=%q exec %q "$@"\n' "$helpers" "$buildah" >"$prefix/buildah" &&
      install -D "$prefix/buildah" "$prefix/bin/buildah"
  ) 9>"$prefix.lock" >&2 || { echo "FAILED: could not get Debian 13's buildah" >&2; return 1; }
  echo "$prefix/bin"
}

# debian13_program NAME: prints the path of a Go program of Debian 13, which is fetched on first use.
debian13_program() {
  local prefix=${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/swarmd/debian13-$1
  mkdir -p "$prefix"
  (
    flock 9 || exit
    [ ! -x "$prefix/$1" ] || exit 0
    debian_unpack trixie "$prefix/root" "$1" && "$prefix/root/usr/bin/$1" --help &>/dev/null &&
      mv "$prefix/root/usr/bin/$1" "$prefix" && rm -r "${prefix:?}/root"
  ) 9>"$prefix.lock" >&2 || { echo "FAILED: could not get Debian 13's $1" >&2; return 1; }
  echo "$prefix/$1"
}

# debian13_clients: prints a directory with Docker's client in `bin`, and buildx and Compose in `cli-plugins`.
debian13_clients() {
  local prefix=${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/swarmd/debian13-clients
  mkdir -p "$prefix/bin"
  (
    flock 9 || exit
    [ ! -d "$prefix/cli-plugins" ] || exit 0
    usr=$prefix/root/usr
    debian_unpack trixie "$prefix/root" docker-cli docker-buildx docker-compose && "$usr/bin/docker" -v >/dev/null &&
      mv "$usr/bin/docker" "$prefix/bin" && mv "$usr/libexec/docker/cli-plugins" "$prefix" && rm -r "${prefix:?}/root"
  ) 9>"$prefix.lock" >&2 || { echo "FAILED: could not get Debian 13's Docker client" >&2; return 1; }
  echo "$prefix"
}

# debian13_victoria_logs: prints a directory with `victoria-logs` and `vmauth`. Debian 13 packages only their source,
# so the first use builds them, in about two minutes. They are static, and VictoriaLogs lacks its web interface.
debian13_victoria_logs() {
  local prefix=${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/swarmd/debian13-victoria-logs
  local module=github.com/VictoriaMetrics/VictoriaMetrics
  mkdir -p "$prefix"
  (
    flock 9 || exit
    [ ! -d "$prefix/bin" ] || exit 0
    rm -rf "${prefix:?}/root"
    debian_unpack trixie "$prefix/root" golang-go golang-github-victoriametrics-{victoriametrics,metricsql}-dev \
      golang-github-victoriametrics-{metrics,easyproto,fastcache}-dev golang-github-cespare-xxhash-dev \
      golang-github-valyala-{quicktemplate,fastjson,fastrand,histogram}-dev golang-github-golang-snappy-dev \
      golang-github-klauspost-compress-dev golang-golang-x-{sys,net,oauth2}-dev golang-gopkg-yaml.v2-dev || exit
    go=("$prefix"/root/usr/lib/go-1.*/bin/go)
    export GOPATH=$prefix/root/usr/share/gocode GOCACHE=$prefix/root/cache GO111MODULE=off CGO_ENABLED=0
    mkdir -p "$GOPATH/src/$module/app/vlselect/vmui"
    touch "$GOPATH/src/$module/app/vlselect/vmui/index.html"
    nice "${go[0]}" build -ldflags '-s -w' -o "$prefix/root/built/" "$module"/app/{victoria-logs,vmauth} &&
      mv "$prefix/root/built" "$prefix/bin" && rm -r "${prefix:?}/root"
  ) 9>"$prefix.lock" >&2 || { echo "FAILED: could not build Debian 13's VictoriaLogs" >&2; return 1; }
  echo "$prefix/bin"
}

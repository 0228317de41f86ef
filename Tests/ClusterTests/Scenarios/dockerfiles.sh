# Dockerfiles give the images that BuildKit gives: all cases with Debian 12's buildah, and some with Debian 13's.
# Each node is a swarm of its own, because further nodes would only wait through hundreds of builds.
source "$(dirname "$0")/common.sh"
# shellcheck source=Scripts/lib.d/debian13.sh
source "$root/Scripts/lib.d/debian13.sh"
# corpus NODE ARGS...: builds the cases, and leaves no cache.
corpus() {
  cluster client "$root/Tests/ClusterTests/Dockerfiles/run.py" "$(cluster sock "$1")" "${@:2}" &&
    cluster ctl "$1" builder prune >/dev/null
}

echo "-- Debian 12's buildah (at $SECONDS s)"
cluster up 1 >/dev/null
corpus 1 || fail "Dockerfiles with Debian 12's buildah"

is_selected dockerfiles.sh:debian-13 || exit 0
echo "-- Debian 13's buildah (at $SECONDS s)"
newer=$(debian13_buildah)
cluster add 2
cluster ctl 2 swarm init --advertise-addr 198.18.0.12 >/dev/null
# Only node 2 sees this mount.
on_host 2 mount --bind "$newer/buildah" /usr/bin/buildah
on_host 2 buildah --version | finds 'version 1\.39\.' || fail "node 2 does not have Debian 13's buildah"
corpus 2 --quick || fail "Dockerfiles with Debian 13's buildah"

# Dockerfiles give the images that BuildKit gives: all cases with Debian 12's buildah, and some with Debian 13's.
# shellcheck shell=bash disable=SC2154  # common.sh sets root
# shellcheck source=Scripts/lib.d/debian13.sh
source "$root/Scripts/lib.d/debian13.sh"
# corpus NODE ARGS...: builds the cases, and leaves no cache.
corpus() {
  cluster client "$root/Tests/ClusterTests/Dockerfiles/run.py" "$(cluster sock "$1")" "${@:2}" &&
    cluster ctl "$1" builder prune >/dev/null
}

echo "-- Debian 12's buildah (at $SECONDS s)"
corpus 1 || fail "Dockerfiles with Debian 12's buildah"

echo "-- Debian 13's buildah (at $SECONDS s)"
newer=$(debian13_buildah)
# Only node 2 sees this mount.
on_host 2 mount --bind "$newer/buildah" /usr/bin/buildah
on_host 2 buildah --version | finds 'version 1\.39\.' || fail "node 2 does not have Debian 13's buildah"
corpus 2 --quick || fail "Dockerfiles with Debian 13's buildah"
on_host 2 umount /usr/bin/buildah

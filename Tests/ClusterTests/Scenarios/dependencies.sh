# Neither Scripts/install-dependencies nor the package's dependencies remove an installed package. The real apt and
# dpkg work on a temporary root, with empty packages that have the relationships of Debian's and Docker's.
source "$(dirname "$0")/common.sh"
repository=$CLUSTER_DIR/repository
export DPKG_ROOT=$CLUSTER_DIR/root APT_CONFIG=$CLUSTER_DIR/apt.conf
mkdir -p "$repository"

# package NAME [FIELD...]
package() {
  local tree=$CLUSTER_DIR/trees/$1
  mkdir -p "$tree/DEBIAN"
  printf '%s\n' "Package: $1" "Version: 2" "Architecture: all" "Maintainer: none" "Description: empty" "${@:2}" \
    >"$tree/DEBIAN/control"
  dpkg-deb -Znone --build "$tree" "$repository/$1.deb" >/dev/null
}
package runc
package jq
package rival "Conflicts: jq"
package containerd "Depends: runc"
package docker.io "Depends: containerd (>= 1.4), runc (>= 1.0)" "Conflicts: docker-ce, docker-ce-cli"
package containerd.io {Provides,Conflicts,Replaces}": containerd, runc"
package docker-ce-cli
package docker-ce "Depends: containerd.io, docker-ce-cli" "Conflicts: docker.io"
package swarmd "$(sed -n 's/^Depends: @LIBRARIES@,/Depends:/p' "$root/Scripts/package.d/control")"
# One package stands for all the other dependencies.
others=$("$root/Scripts/install-dependencies" --list | grep -vxE 'runc|jq|containerd|docker.io' | paste -sd,)
package others "Provides: $others, init-system-helpers"
(cd "$repository" && dpkg-scanpackages . >Packages 2>/dev/null)
cat >"$APT_CONFIG" <<END
Dir "$DPKG_ROOT";
Dir::State::status "$DPKG_ROOT/var/lib/dpkg/status";
DPkg::Options { "--root=$DPKG_ROOT"; "--log=/dev/null"; "--force-unsafe-io"; };
APT::Sandbox::User "root";
END

# host PACKAGE...: a fresh root on which these packages are installed.
host() {
  rm -rf "$DPKG_ROOT"
  mkdir -p "$DPKG_ROOT"/{etc/apt/{apt.conf.d,preferences.d},var/{lib/dpkg,cache/apt,log/apt},usr/sbin}
  touch "$DPKG_ROOT/var/lib/dpkg/status"
  echo "deb [trusted=yes] file:$repository ./" >"$DPKG_ROOT/etc/apt/sources.list"
  apt-get update -qq
  apt-get install -qq others "$@" >/dev/null
}
installed() {
  dpkg-query -W -f '${db:Status-Status} ${Package}\n' | awk '$1 == "installed" && $2 != "others" { print $2 }' |
    LC_ALL=C sort | xargs
}

host
"$root/Scripts/install-dependencies"
is "a bare host" "containerd docker.io jq runc" "$(installed)"
[ ! -e "$DPKG_ROOT/usr/sbin/policy-rc.d" ] || fail "services are still forbidden to start"
apt-get install -qq swarmd >/dev/null
is "the package beside docker.io" "containerd docker.io jq runc swarmd" "$(installed)"

host docker-ce
"$root/Scripts/install-dependencies"
is "a host with Docker CE" "containerd.io docker-ce docker-ce-cli jq" "$(installed)"
apt-get install -qq swarmd >/dev/null
is "the package beside Docker CE" "containerd.io docker-ce docker-ce-cli jq swarmd" "$(installed)"

host containerd.io
"$root/Scripts/install-dependencies" --run-only
"$root/Scripts/install-dependencies" && fail "docker.io was accepted beside containerd.io"
is "a host with containerd.io alone" "containerd.io" "$(installed)"

host rival
output=$("$root/Scripts/install-dependencies" 2>&1) && fail "a conflict was not refused"
[[ $output == *"would remove rival"* ]] || fail "the error does not name the package at risk: $output"
is "a host with a conflict" "rival" "$(installed)"

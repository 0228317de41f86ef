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
package rsync
package rival "Conflicts: jq"
package containerd "Depends: runc"
package docker.io "Depends: containerd (>= 1.4), runc (>= 1.0)" "Conflicts: docker-ce, docker-ce-cli"
package containerd.io {Provides,Conflicts,Replaces}": containerd, runc"
mkdir -p "$CLUSTER_DIR/trees/docker-ce-cli/usr/bin"
echo "Docker's client" >"$CLUSTER_DIR/trees/docker-ce-cli/usr/bin/docker"
package docker-ce-cli
package docker-ce "Depends: containerd.io, docker-ce-cli" "Conflicts: docker.io"
install -D -m 755 -t "$CLUSTER_DIR/trees/swarmd/DEBIAN" "$root"/Scripts/package.d/p{re,ost}*
install -m 644 "$root/Scripts/package.d/triggers" "$CLUSTER_DIR/trees/swarmd/DEBIAN"
install -D -m 755 -t "$CLUSTER_DIR/trees/swarmd/usr/lib/swarmd" "$root"/Scripts/package.d/{docker,docker-command}
package swarmd "$(sed -n 's/^Depends: @LIBRARIES@,/Depends:/p' "$root/Scripts/package.d/control")"
# One package stands for all the other dependencies.
others=$("$root/Scripts/install-dependencies" --list | grep -vxE 'runc|jq|rsync|containerd|docker.io' | paste -sd,)
package others "Provides: $others, init-system-helpers, mount (= 2.38), util-linux (= 2.38)"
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
  # dpkg runs the package's scripts in a chroot.
  install -D "$(command -v busybox)" "$DPKG_ROOT/bin/busybox"
  for program in sh head grep cp chmod mv rm; do ln -s busybox "$DPKG_ROOT/bin/$program"; done
  install -D /dev/stdin "$DPKG_ROOT/usr/bin/deb-systemd-helper" <<<'#!/bin/sh'
  install -D /dev/null "$DPKG_ROOT/dev/null"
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
is "a bare host" "containerd docker.io jq rsync runc" "$(installed)"
[ ! -e "$DPKG_ROOT/usr/sbin/policy-rc.d" ] || fail "services are still forbidden to start"
apt-get install -qq swarmd >/dev/null
is "the package beside docker.io" "containerd docker.io jq rsync runc swarmd" "$(installed)"

host docker-ce
"$root/Scripts/install-dependencies"
is "a host with Docker CE" "containerd.io docker-ce docker-ce-cli jq rsync" "$(installed)"
apt-get install -qq swarmd >/dev/null
is "the package beside Docker CE" "containerd.io docker-ce docker-ce-cli jq rsync swarmd" "$(installed)"
is "Docker's client after our installation" "Docker's client" "$(<"$DPKG_ROOT/usr/bin/docker")"

# The package provides a docker command only while there is no other.
provides_docker() { cmp -s "$root/Scripts/package.d/docker" "$DPKG_ROOT/usr/bin/docker"; }
apt-get remove -qq docker-ce-cli >/dev/null
provides_docker || fail "no docker command after Docker's client was removed"
apt-get install -qq --reinstall swarmd >/dev/null
provides_docker || fail "no docker command after an upgrade"
apt-get install -qq docker-ce-cli >/dev/null
apt-get remove -qq swarmd >/dev/null
is "Docker's client, installed later, after our removal" "Docker's client" "$(<"$DPKG_ROOT/usr/bin/docker")"
host swarmd
is "the package with its dependencies" "containerd rsync runc swarmd" "$(installed)"
provides_docker || fail "no docker command on a host with only our package"
install -D /dev/stdin "$CLUSTER_DIR/snap/docker" <<<$'#!/bin/sh\necho "snap $1"'
is "a client later in PATH" "snap a b" "$(PATH=$DPKG_ROOT/usr/bin:$CLUSTER_DIR/snap "$DPKG_ROOT/usr/bin/docker" "a b")"
apt-get remove -qq swarmd >/dev/null
[ ! -e "$DPKG_ROOT/usr/bin/docker" ] || fail "our docker command outlived the package"

# old_node VERSION ANSWER: a host whose installed client has that version, and gets that answer from its daemon.
old_node() {
  host
  ln -s busybox "$DPKG_ROOT/bin/timeout"
  install -D /dev/stdin "$DPKG_ROOT/usr/local/bin/swarmctl" <<END
#!/bin/sh
case \$1 in --version) echo "swarmctl version $1" ;; *) echo "$2" ;; esac
END
}
for node in "0.4.0:active 3" "0.4.0:active 0" 0.5.0:16; do
  old_node "${node%:*}" "${node#*:}"
  output=$(apt-get install -qq swarmd 2>&1) && fail "the package was installed on the node $node"
  [[ $output == *"to release 0.5 first, or stop all nodes"* ]] || fail "the refusal has no way forward: $output"
done
for node in "0.4.0:active 1" "0.4.0:locked <no value>" 0.1.0: 0.5.0:17 0.5.0:; do
  old_node "${node%:*}" "${node#*:}"
  apt-get install -qq swarmd >/dev/null 2>&1 || fail "the package was refused on the node $node"
done

host containerd.io
"$root/Scripts/install-dependencies" --run-only
"$root/Scripts/install-dependencies" && fail "docker.io was accepted beside containerd.io"
is "a host with containerd.io alone" "containerd.io rsync" "$(installed)"

host rival
output=$("$root/Scripts/install-dependencies" 2>&1) && fail "a conflict was not refused"
[[ $output == *"would remove rival"* ]] || fail "the error does not name the package at risk: $output"
is "a host with a conflict" "rival" "$(installed)"

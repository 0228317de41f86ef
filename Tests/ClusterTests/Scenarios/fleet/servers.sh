# Bare servers with sshd, systemd and dpkg on the test bed's LAN, packages for them, and a client with an ssh key.
# shellcheck shell=bash disable=SC2154  # common.sh sets $root
home=$CLUSTER_DIR/home programs=$CLUSTER_DIR/programs

# testbed SCRIPT ARGS...: runs SCRIPT with the functions of Scripts/cluster.
testbed() { bash -c "source \"\$1\"; shift; $1" - "$root/Scripts/cluster" "${@:2}"; }

# client COMMAND...: runs it on the outside client, which sees no swarmd of this machine.
client() {
  # shellcheck disable=SC2016
  cluster client env -u DOCKER_HOST -u SWARM_HOST -u DOCKER_CONTEXT -u DOCKER_CONFIG "HOME=$home" \
    "PATH=$home/bin:$SWARM_BIN:$PATH" unshare -m bash -ec \
    'for path in /run /var/lib/swarmd; do [ ! -d $path ] || mount -t tmpfs tmpfs $path; done; cd; exec "$@"' \
    - timeout 900 "$@" </dev/null
}
# on_server NUMBER COMMAND...: as root, without ssh.
on_server() { nsenter --all --target "$(pgrep -P "$(<"$CLUSTER_DIR/n$1/holder.pid")")" env -i "PATH=$PATH" "${@:2}"; }

# start_servers COUNT: server1 and so on. `cluster ctl` reaches each once it has swarmd.
start_servers() {
  local number key directory libraries cache=${XDG_CACHE_HOME:-$HOME/.cache}/swarmd
  grep -qw cgroup2 /proc/mounts || fail "the servers' systemd needs a mounted cgroup v2 hierarchy"
  mkdir -p "$home"/{bin,keys} "$cache" "$programs"
  testbed 'make_lan; plug client 198.18.0.200 198.18.0.200; make_image'
  for key in host user; do ssh-keygen -q -t ed25519 -N '' -f "$home/keys/$key"; done
  printf '#!/bin/sh\nexec /usr/bin/ssh -F %s "$@"\n' "$home/ssh_config" >"$home/bin/ssh"
  chmod +x "$home/bin/ssh"
  printf '%s\n' "IdentityFile $home/keys/user" "UserKnownHostsFile $home/known_hosts" 'IdentityAgent none' \
    'KexAlgorithms curve25519-sha256' >"$home/ssh_config"
  echo "198.18.0.* $(<"$home/keys/host.pub")" >"$home/known_hosts"
  libraries=$(swiftc -print-target-info | jq -r .paths.runtimeResourcePath)
  for number in $(seq "$1"); do
    directory=$CLUSTER_DIR/n$number
    mkdir "$directory"
    ln -s run/swarmd.sock "$directory/swarmd.sock"
    printf 'Host server%s\nHostName 198.18.0.1%s\n' "$number" "$number" >>"$home/ssh_config"
    testbed "plug_node $number"
    OUTER_MOUNTS=$(readlink /proc/self/ns/mnt) "$root/Scripts/cluster" run "$number" \
      unshare --mount --uts --ipc --cgroup --pid --fork "$root/Tests/ClusterTests/Scenarios/fleet/boot-server" \
      "server$number" "$directory" "$home/keys" "$libraries" "$cache" "$programs" </dev/null &>"$directory/log" &
    echo $! >"$directory/holder.pid"
    disown $!
  done
  for number in $(seq "$1"); do eventually 30 "sshd on server$number" client ssh "root@server$number" true; done
}

# make_packages BINARIES NAME=BUILD...: writes NAME.deb into the client's home. Debug builds are too large to be sent,
# hashed and unpacked a dozen times, so each package links to its own pair, and has 2 MB of filler for the transfer.
make_packages() (
  cd "$root" || exit
  source Scripts/lib.d/package.sh
  for package in "${@:2}"; do
    name=${package%=*}
    package_files "$home/tree" "$1" libc6
    package_version "$home/tree" "${package#*=}" >/dev/null
    mkdir "$programs/$name"
    mv "$home"/tree/usr/bin/* "$programs/$name"
    ln -s "$programs/$name"/* "$home/tree/usr/bin"
    head -c 2M /dev/urandom >"$home/tree/usr/share/doc/swarmd/filler"
    TMPDIR=$home dpkg-deb -Znone --build "$home/tree" "$home/$name.deb" >/dev/null
    rm -r "$home/tree"
  done
)

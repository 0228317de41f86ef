# shellcheck shell=bash
# For tests and benchmarks of `swarmctl tunnel` on a cluster of Scripts/cluster.

# import_tunnel_image NODE...: the image `tunnel:test`, from this machine's programs in place of a build.
import_tunnel_image() {
  local tree=$CLUSTER_DIR/tunnel-image top programs node
  top=$(dirname "${BASH_SOURCE[0]}")/../..
  mapfile -t programs < <(type -P bash sh rm cat sleep ip nft wg wireguard-go dnsmasq)
  install -D -t "$tree/bin" "${programs[@]}"
  # With this, it also stands in for the Dockerfile's base image.
  install "$(type -P true)" "$tree/bin/apt-get"
  install "$top/Compose/tunnel/tunnel.sh" "$tree/bin/tunnel"
  { ldd "$tree"/bin/* 2>/dev/null || true; } | grep -oP '\s\K/\S+' | sort -u | xargs cp --parents -t "$tree"
  printf '%s\n' root:x:0:0::/: nobody:x:65534:65534::/: | install -D -m 644 /dev/stdin "$tree/etc/passwd"
  for node; do
    tar -C "$tree" -c . | "$top/Scripts/cluster" ctl "$node" image import -c 'ENV PATH=/bin' - tunnel:test >/dev/null
  done
  rm -r "$tree"
}

# start_laptop: after it, "$laptop" COMMAND runs on the cluster's client, with its own /run and /etc.
# So wg-quick's call of resolvconf, which is a stand-in here, never changes this machine's DNS settings.
# Its wg-quick finds only the programs that Ubuntu allows it (apparmor, profiles/apparmor.d/wg-quick), and wireguard-go.
start_laptop() {
  local home
  home=$(mktemp -d "$CLUSTER_DIR/laptop-XXXXXX")
  laptop=$home/run
  install /dev/stdin "$home/resolvconf" <<'END'
#!/bin/sh
if [ "$1" = -a ]; then cat; fi >/etc/resolv.conf
END
  read -r laptop_pid < <(nsenter --net="/run/netns/$CLUSTER_NAME-client" unshare --mount sh -ec '
    mount -t tmpfs tmpfs /run; mkdir -p /run/etc/wireguard /run/work
    mount -t overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/work overlay /etc
    rm -f /etc/resolv.conf; echo "hosts: files dns" >/etc/nsswitch.conf
    echo $$; exec sleep 3600 2>&-')
  mkdir "$home/allowed"
  type -P readlink stat cat rm mv sync sort wg ip nft sysctl wireguard-go | xargs ln -st "$home/allowed"
  # wg-quick puts its own folder first on PATH.
  cp "$(type -P wg-quick)" "$home/resolvconf" "$home/allowed"
  printf '#!/bin/sh\nPATH=%s/allowed exec %s "%s/allowed/wg-quick" "$@"\n' "$home" "$BASH" "$home" |
    install /dev/stdin "$home/wg-quick"
  install /dev/stdin "$laptop" <<END
#!/bin/sh
PATH=$home:\$PATH exec nsenter --target $laptop_pid --mount --net env --chdir="\$PWD" "\$@"
END
}
stop_laptop() { kill "$laptop_pid"; }

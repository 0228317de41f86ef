# The steps of building a Debian package, which tests also apply to debug builds. Run them from a source tree's root.

# package_files TREE BINARIES LIBRARIES: fills TREE with the programs, units and scripts. LIBRARIES are dependencies.
package_files() {
  local tree=$1 name
  install -d -m 755 "$tree"{,/DEBIAN,/usr/bin,/lib/systemd/system,/etc/swarmd,/usr/share/doc/swarmd}
  # The daemon's crash report takes the names of functions from the symbol table. Only a debugger reads the rest.
  nm --no-sort --defined-only "$2/swarmd" | awk 'NF == 3 && $2 ~ /[tTW]/ { print $3 }' >"$tree/functions"
  objcopy --strip-all --keep-symbols "$tree/functions" --remove-section .swift_ast "$2/swarmd" "$tree/usr/bin/swarmd"
  rm "$tree/functions"
  strip --remove-section .swift_ast -o "$tree/usr/bin/swarmctl" "$2/swarmctl"
  for name in swarmd.service swarmd-shutdown.service; do
    sed 's|/usr/local/bin/|/usr/bin/|' "Scripts/$name" >"$tree/lib/systemd/system/$name"
  done
  sed -e "s/@ARCHITECTURE@/$(dpkg --print-architecture)/; s/@SIZE@/$(du -sk "$tree" | cut -f1)/; s/@LIBRARIES@/$3/" \
    Scripts/package.d/control >"$tree/DEBIAN/control"
  install -m 755 Scripts/package.d/p{re,ost}* "$tree/DEBIAN"
  install -m 644 Scripts/package.d/triggers "$tree/DEBIAN"
  install -D -m 755 -t "$tree/usr/lib/swarmd" Scripts/package.d/{docker,docker-command}
  # The trees of earlier releases lack this file.
  [ -e Scripts/package.d/needrestart.conf ] || return 0
  install -D -m 644 Scripts/package.d/needrestart.conf "$tree/etc/needrestart/conf.d/swarmd.conf"
  echo /etc/needrestart/conf.d/swarmd.conf >"$tree/DEBIAN/conffiles"
}

# package_version TREE gitTIME.COMMIT: writes the version into swarmd and the control file, and prints it.
package_version() {
  local tree=$1 build=$2
  # Sources/System/CBuildInfo reserves 64 bytes for it.
  printf %s "$build" >"$tree/build"
  truncate --size 64 "$tree/build"
  objcopy --update-section ".swarmd_commit=$tree/build" "$tree/usr/bin/swarmd" || return
  rm "$tree/build"
  [[ $("$tree/usr/bin/swarmd" --version) =~ ^swarmd\ version\ ([0-9.]+),\ commit\ .*"${build#*.}"$ ]] || return
  sed -i "s/^Version: .*/Version: ${BASH_REMATCH[1]}+$build/" "$tree/DEBIAN/control"
  echo "${BASH_REMATCH[1]}+$build"
}

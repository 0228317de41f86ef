# Makes images from the programs of Debian and conda-forge.
# shellcheck shell=bash disable=SC2154  # the caller sets $work

# root_image NAME CHANGE...: gives nodes 1 to 3 an image of busybox and the files in $work/root, which it removes.
root_image() {
  local number changes=("${@:2}")
  # buildah refuses a base image that has a path twice.
  tar -C "$work/root" --skip-old-files -xf "$CLUSTER_DIR/busybox.tar"
  tar -C "$work/root" -cf "$work/image.tar" .
  for number in 1 2 3; do
    cluster ctl $number image import "${changes[@]/#/--change=}" - "$1" <"$work/image.tar" >/dev/null
  done
  rm -r "$work/root" "$work/image.tar"
}
# program_image NAME PROGRAM CHANGE...: like root_image, and adds the program as /program with its libraries.
program_image() {
  mkdir -p "$work/root"
  cp -L "$2" "$work/root/program"
  { ldd "$2" || true; ldd /bin/sh; } | grep -o '/[^ ]*' | sort -u | xargs cp --parents -t "$work/root"
  root_image "$1" 'ENV PATH=/bin' 'ENTRYPOINT ["/program"]' "${@:3}"
}
# unpack_packages NAME DIRECTORY PACKAGE...: unpacks what nginx and programs in Python need of these packages and their
# dependencies. The downloads are cached under that name.
unpack_packages() {
  local files=${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/swarmd/$1-packages packages package
  if [ ! -d "$files" ]; then
    mkdir -p "$files.$$"
    apt-get update -qq
    mapfile -t packages < <(apt-get -s -o Dir::State::status=/dev/null --no-install-recommends install "${@:3}" |
      awk '$1 == "Inst" && $2 ~ /^(lib|zlib|nginx|python|certbot|tzdata)/ && $2 !~ /perl/ { print $2 }')
    (cd "$files.$$" && apt-get download -qq -o APT::Sandbox::User=root "${packages[@]}")
    mv -T "$files.$$" "$files"
  fi
  mkdir -m 755 "$2"
  for package in "$files"/*.deb; do dpkg-deb --extract "$package" "$2"; done
  rm -rf "$2"/usr/share/{doc,man,locale} "$2"/usr/lib/*/gconv
}

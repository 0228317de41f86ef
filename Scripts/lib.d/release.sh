# Source it after common.sh.

# build_release COMMIT DIRECTORY: puts a debug build of that commit's programs into DIRECTORY, unless it exists.
build_release() {
  [ ! -d "$2" ] || return 0
  require_commit "$1"
  echo "== building ${1:0:7} into $2"
  mkdir -p "$2.source" "$2.new"
  git archive "$1" | tar -x -C "$2.source"
  # A newer package or compiler must not end the build of a release that made warnings errors.
  sed -i -E 's/\.treatAllWarnings\(as: \.error\),?//' "$2.source/Package.swift"
  # The compiler may take the C types in this file's interface from either of its imports.
  find "$2.source/Sources" -name OpenDirectory.swift -exec sed -i 's/^import CLinux/package &/' {} +
  SWIFT_DETERMINISTIC_HASHING=1 SWARM_ONLY=swarmd,swarmctl swift build -debug-info-format none --package-path "$2.source"
  cp "$2.source"/.build/debug/{swarmd,swarmctl} "$2.new"
  mv "$2.new" "$2"
  rm -rf "$2.source"
}

# The compile cache that all checkouts of one user share. Source it after common.sh, from the repository's root.
# SwiftPM compiles a file again when its path or time changes. So debug builds run in one copy of the checkout, at a
# fixed path, where only files with new contents are rewritten.

# select_build NAME: the functions below then work on the build in that directory of the cache.
select_build() {
  build_dir=${cache:?}/$1
  cached_tree=$(realpath -m "$build_dir/swarm")
  cached_products=$cached_tree/.build/debug
}
select_build build
# The long simulations have a build of their own, so that they never change the ordinary one.
# shellcheck disable=SC2034
optimized_build=build-optimized
# Huge pages and larger free lists, for programs that allocate much, such as the compiler.
fast_malloc=glibc.malloc.hugetlb=1:glibc.malloc.tcache_count=2000:glibc.malloc.top_pad=16777216

# swift_build ARGS...: `swift build`, in the environment that every build should have.
swift_build() {
  # SwiftPM writes swift-protobuf's flags in the order of a set, and another order would compile it again.
  SWIFT_DETERMINISTIC_HASHING=1 GLIBC_TUNABLES=$fast_malloc swift build "$@"
}

# open_compile_cache [SOURCE]: locks the build until this script ends, on descriptor 9, and makes its copy equal to
# SOURCE, or else to this checkout.
# shellcheck disable=SC2120
open_compile_cache() {
  local key
  command -v rsync >/dev/null || die "rsync is not installed. Run Scripts/install-dependencies."
  [[ $cached_tree/ != "$(pwd -P)"/* ]] ||
    die "the compile cache $cached_tree would be copied into itself. Set XDG_CACHE_HOME outside the checkout."
  mkdir -p "$build_dir" || die "cannot create the compile cache in $cache. Set XDG_CACHE_HOME to another directory."
  exec 9>"$build_dir.lock"
  if ! flock --nonblock 9; then
    echo "waiting for another build or test run to release $build_dir.lock" >&2
    flock --wait 3600 9 || die "the compile cache was busy for an hour. End that run, or set XDG_CACHE_HOME."
  fi
  key=$(swift --version 2>&1 && realpath "$build_dir") || die "cannot run swift. Put the Swift toolchain on PATH."
  if [ "$key" != "$(cat "$build_dir/key" 2>/dev/null)" ]; then
    rm -rf "$cached_tree"
    echo "$key" >"$build_dir/key"
  fi
  rsync --recursive --links --perms --checksum --delete --force \
    --exclude /.git --exclude '/.build*' --exclude /Package.resolved "${1:-.}/" "$cached_tree"
}

is_planned() { grep -qs "^  \"C\.$1-" "$cached_tree/.build/debug.yaml"; }

# SwiftPM leaves a module importable after it is deleted from the manifest.
remove_deleted_modules() {
  local planned file name
  planned=$(grep -o '^  "C\.[^"]*' "$cached_tree/.build/debug.yaml" 2>/dev/null) || return 0
  for file in "$cached_tree"/.build/*/debug/Modules/*.swiftmodule; do
    name=${file##*/} name=${name%.swiftmodule}
    [[ $planned != *"\"C.$name-"* ]] || continue
    # A selection also leaves out modules that still exist.
    if [ -n "${SWARM_ONLY:-}" ]; then
      grep -qsF "$cached_tree/Sources/" "${file%/Modules/*}/$name.build/sources" || continue
      ! grep -qF "\"$name\"" Package.swift || continue
    fi
    rm -rf "${file%.swiftmodule}".* "${file%/Modules/*}/${name:?}"{,.build,.product}
  done
}

# SwiftPM watches only a module's sources and declared imports, while the compiler lists every file that it read. This
# removes the code of each module for which one of those has changed or is gone, and prints the module's name.
remove_outdated_code() {
  local directory name inputs
  for directory in "$cached_tree"/.build/*/debug/*.build; do
    name=${directory##*/} name=${name%.build}
    [[ -s $directory/$name.d && -e $directory/$name.dia ]] || continue
    # shellcheck disable=SC2162 # the list escapes spaces with backslashes
    read -a inputs <"$directory/$name.d"
    # The compiler writes its diagnostics file last, in every run.
    [ -n "$(find "${inputs[@]:2}" -maxdepth 0 -cnewer "$directory/$name.dia" 2>&1)" ] || continue
    rm -f "$directory/$name.d" "$directory"/*.o
    echo "$name"
  done
}

# compile_in_cache ARGS...: makes a debug build of the copy, and puts the programs into this checkout's .build/debug.
compile_in_cache() {
  local flags=(-debug-info-format none --disable-index-store) more flag status program
  # Each module is compiled in one piece. `-num-threads` keeps one object for each file, which SwiftPM expects.
  for flag in -whole-module-optimization -no-emit-module-separately-wmo -num-threads 2 -disable-batch-mode \
    -Xfrontend -disable-llvm-verify -Xfrontend -sil-verify-none; do
    flags+=(-Xswiftc "$flag")
  done
  read -ra more <<<"${SWARM_BUILD_FLAGS:-}"
  remove_outdated_code >/dev/null
  # Each further pass compiles what the one before has made outdated.
  for _ in {1..20}; do
    status=0
    # The filter drops what SwiftPM says of every module.
    SWARM_TEST_INDEX=$cached_tree/.build/$(uname -m)-unknown-linux-gnu/debug/index/store \
      swift_build --package-path "$cached_tree" "${flags[@]}" "${more[@]}" "$@" 2>&1 9>&- |
      sed -uE "/^remark: Incremental compilation|^warning: ignoring '-enable-batch-mode'|\] (Wrapping AST|Write) /d" ||
      status=$?
    [ $status != 0 ] || remove_deleted_modules
    [ -z "$(remove_outdated_code)" ] || continue
    [ $status = 0 ] || return $status
    # A program that this build does not select is left from other sources.
    for program in swarmd swarmctl swarmPackageTests.xctest; do
      is_planned "${program%.*}" || rm -f "$cached_products/$program"
    done
    for program in swarmd swarmctl; do
      [ -e "$cached_products/$program" ] || continue
      install -D --compare "$cached_products/$program" ".build/debug/$program" || return
    done
    return 0
  done
  die "the compile cache is still outdated after 20 builds. Check the system's clock, and delete $build_dir."
}

# compile ARGS...: `compile_in_cache` through the compiler's wrapper.
compile() {
  local libraries wrapper=Scripts/lib.d/swift-frontend copy
  libraries=$(swiftc -print-target-info | sed -nE 's/ *"runtimeResourcePath": "(.*)".*/\1/p')
  # The checksum in its path makes SwiftPM notice a change.
  copy=$cached_tree/.build-tools/$(cksum <$wrapper | tr ' ' -)/swift-frontend
  install -D --compare $wrapper "$copy"
  SWARM_FRONTEND=${libraries%/lib/swift}/bin/swift-frontend \
    compile_in_cache -Xswiftc -driver-use-frontend-path -Xswiftc "$copy" -Xswiftc -resource-dir -Xswiftc "$libraries" "$@"
}

# Quickstart and every tier share the ordinary build, in which our modules are not optimized. CORE_ONLY would delete the
# other packages from it.
build_programs() { CORE_ONLY='' SWARM_UNOPTIMIZED=1 SWARM_ONLY=swarmd,swarmctl compile; }
build_tests() { CORE_ONLY='' SWARM_UNOPTIMIZED=1 compile --build-tests; }
# build_optimized_tests TARGET,...: builds these tests of pure modules, and optimizes what the simulator runs.
build_optimized_tests() { CORE_ONLY=1 SWARM_UNOPTIMIZED='' SWARM_ONLY=$1 compile --build-tests; }

# Fails if the compiler has warned about one of our modules, in this build or in the one that the cache has it from.
# A flag that turns warnings into errors would compile everything again whenever it changes.
require_no_warnings() {
  local directory name found status=0
  for directory in "$cached_products"/*.build; do
    name=${directory##*/} name=${name%.build}
    is_planned "$name" || continue
    grep -qsF -e "$cached_tree/Sources/" -e "$cached_tree/Tests/" "$directory/sources" || continue
    # The file of diagnostics names a source only if it has something to say about it.
    found=$(grep -aoP '[[:print:]]{12,}' "$directory/$name.dia" | grep -v /Generated/) || continue
    [[ $found == *"$cached_tree/"* ]] || continue
    printf 'error: the compiler warns about %s:\n%s\n' "$name" "$(head -n 20 <<<"${found//"$cached_tree/"/}")"
    status=1
  done
  return $status
}

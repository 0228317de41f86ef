# Source it after compile-cache.sh.
# shellcheck disable=SC2154

# link_for_scenarios DIRECTORY: links swarmd and swarmctl again with Swift's library inside, as a release has it.
# The scenarios start them thousands of times, and loading that library is a quarter of the client's time.
# SwiftPM cannot do this in the tests' build, whose -resource-dir names the shared libraries.
# As in a release, an undefined symbol of ICU or CoreFoundation means that code uses more than FoundationEssentials.
link_for_scenarios() {
  local program libraries
  mkdir -p "$1"
  for program in swarmd swarmctl; do
    [[ $cached_products/$program -nt $1/$program || $cached_tree/Scripts/test.d/link.sh -nt $1/$program ]] || continue
    mapfile -t libraries < <(grep -F "main=${program}_main" "$cached_tree/.build/debug.yaml" | grep -oP '"\K-[lL][^"]+')
    swiftc -emit-executable -o "$1/$program" "@$cached_products/$program.product/Objects.LinkFileList" \
      -Xlinker "--defsym=main=${program}_main" -Xlinker --gc-sections -static-stdlib -Xclang-linker -no-pie \
      -Xlinker --no-export-dynamic "${libraries[@]}" -l{_Foundation{CShims,Collections},swiftSynchronization} || return
  done
}

# The compile cache never gives another result than a clean build. The real compiler builds a package of three lines.
source "$(dirname "$0")/common.sh"
export XDG_CACHE_HOME="$CLUSTER_DIR/a cache"
unset SWARM_ONLY SWARM_BUILD_FLAGS
mkdir -p "$CLUSTER_DIR"/first/{Scripts,Sources/{Inner,Outer,Unused,swarmd}}
cd "$CLUSTER_DIR/first" || exit
cp -r "$root"/Scripts/{build,lib.d} Scripts
cat >Package.swift <<'END'
// swift-tools-version: 6.3
import PackageDescription
let package = Package(name: "swarm", targets: [
    .target(name: "Unused"),
    .target(name: "Inner", swiftSettings: Context.environment["SWARM_UNOPTIMIZED"] == "1" ? [] : [.define("QUICK")]),
    .target(name: "Outer", dependencies: ["Inner"]),
    .executableTarget(name: "swarmd", dependencies: ["Outer"]),
])
END
touch Sources/Unused/Unused.swift
echo 'public struct Content { var number: Int16 }' >Sources/Inner/Content.swift
echo 'import Inner; public struct Box { var content: Content }' >Sources/Outer/Box.swift
echo 'import Outer; print(MemoryLayout<Box>.size)' >Sources/swarmd/main.swift
build() { output=$(Scripts/build 2>&1); }

build || fail "a build with an empty cache: $output"
is "the first program's output" 2 "$(.build/debug/swarmd)"

echo "== another checkout"
mkdir ../second
cp -r Package.swift Scripts Sources ../second
cd ../second || exit
echo 'import Unused' >Sources/swarmd/Extra.swift
build || fail "a build in another checkout: $output"
is "the modules compiled again" swarmd "$(sed -nE 's/.* Compiling (\w+) .*/\1/p' <<<"$output" | sort -u | xargs)"

echo "== the optimized build leaves the ordinary one as it is"
install -D -t Scripts/test.d "$root/Scripts/test.d/build-optimized"
printf '%s\n' '#if QUICK' '#warning("optimized")' '#endif' >Sources/Inner/Quick.swift
build || fail "a build before the optimized one: $output"
output=$(Scripts/test.d/build-optimized Inner 2>&1) || fail "the optimized build: $output"
[[ $output == *"warning: optimized"* ]] || fail "the optimized build has the ordinary settings: $output"
build || fail "a build after the optimized one: $output"
is "the modules compiled again" "" "$(sed -nE 's/.* Compiling (\w+) .*/\1/p' <<<"$output" | sort -u | xargs)"

echo "== a change in an indirect import, which keeps the file's size and time"
touch -r Sources/Inner/Content.swift ../time
sed -i s/Int16/Int64/ Sources/Inner/Content.swift
touch -r ../time Sources/Inner/Content.swift
build || fail "a build after a change: $output"
is "the changed program's output" 8 "$(.build/debug/swarmd)"
is "the first checkout's program" 2 "$(../first/.build/debug/swarmd)"

echo "== a warning fails only the check for warnings, also when its module comes from the cache"
has_no_warnings() { output=$(bash -c 'source Scripts/lib.d/common.sh; source Scripts/lib.d/compile-cache.sh; require_no_warnings'); }
has_no_warnings || fail "a build without warnings: $output"
echo '@available(*, deprecated) func old() {}; func new() { old() }' >Sources/Outer/Old.swift
for _ in compiled cached; do build || fail "a build with a warning: $output"; done
! has_no_warnings || fail "the warning was not noticed"
[[ $output == *Sources/Outer/Old.swift*"'old()' is deprecated"* ]] || fail "the warning was not shown: $output"
rm Sources/Outer/Old.swift
build || fail "a build without the warning: $output"
has_no_warnings || fail "the warning outlived its cause: $output"

echo "== a deleted module, and a deleted file"
sed -i /Unused/d Package.swift
! build || fail "a deleted module can still be imported"
finds "no such module 'Unused'" <<<"$output" || fail "the build failed for another reason: $output"
rm Sources/swarmd/Extra.swift
build || fail "a build after the import was deleted: $output"

echo "== a program that the manifest does not have, and a cache inside the checkout"
sed -i /swarmd/d Package.swift
rm -r .build
build || fail "a build without a program: $output"
[ ! -e .build/debug/swarmd ] || fail "the program of an earlier build was installed"
! XDG_CACHE_HOME=inside build || fail "a cache inside the checkout was accepted"
finds "Set XDG_CACHE_HOME outside the checkout" <<<"$output" || fail "it was refused without the remedy: $output"

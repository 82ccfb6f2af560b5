#!/usr/bin/env bash
# A ring, a tally and the bare-core tutorial, outside the checkout, where neither CMake nor the compiler finds Boost:
# from an install, by pkg-config, from a git URL (at HEAD), from a Conan package and from the generated files.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."
checkout=$PWD
./dev setup conan pkg-config
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/project"
cp -R tests/packaging/consumers/no_boost/* test_package/algorithms.cpp examples/bare_core "$work/project"
cd "$work"

# The compiler's own include directories, as links to all but Boost and range-v3.
export CXX=${CXX:-c++} CMAKE_BUILD_PARALLEL_LEVEL=1
flags=(-nostdinc -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Werror)
while read -r directory; do
  view=$work/system/${#flags[@]}
  mkdir -p "$view"
  find "$directory/" -mindepth 1 -maxdepth 1 ! -name boost ! -name range -exec ln -s -t "$view" {} +
  flags+=(-isystem "$view")
done < <($CXX -E -v -xc++ /dev/null 2>&1 | grep -E '^ /[^ ]+$')
export CXXFLAGS=${flags[*]}
compile() { $CXX -std=c++20 "${flags[@]}" "$@"; }
compile -fsyntax-only -xc++ - <<<$'#if __has_include(<boost/version.hpp>)\n#error Boost is not hidden\n#endif'
mkdir -p usr/include
cp "$(find system -name xxhash.h | head -n 1)" usr/include
hidden=(-G Ninja "-DCMAKE_FIND_ROOT_PATH=$work" -DCMAKE_FIND_ROOT_PATH_MODE_{INCLUDE,PACKAGE}"=ONLY")

build_and_run() { # name cmake option...
  echo "== $1"
  cmake -S project -B "$1" "${hidden[@]}" "${@:2}"
  cmake --build "$1"
  "$1/algorithms"
  "$1/tutorial"
}

cmake -S "$checkout" -B synod "${hidden[@]}"
cmake --install synod --prefix "$work/prefix" >/dev/null
build_and_run install "-DCMAKE_PREFIX_PATH=$work/prefix"

echo "== pkg-config"
read -ra found <<<"$(PKG_CONFIG_PATH=$work/prefix/share/pkgconfig pkg-config --cflags synod-algorithms)"
printf '#include "synod/%s.hpp"\n' balance balance/hash_balancer resilience paxos paxos/single_decree zab caspaxos \
  election replica ring/typed_plan | compile "${found[@]}" -fsyntax-only -xc++ -

build_and_run git "-DSYNOD_URL=file://$checkout" "-DSYNOD_COMMIT=$(git -C "$checkout" rev-parse HEAD)"

conan=$checkout/build/venv/bin/conan
export CONAN_HOME=$work/conan-home
mkdir "$CONAN_HOME"
echo 'compiler: {gcc: {version: [ANY]}, clang: {version: [ANY]}}' >"$CONAN_HOME/settings_user.yml"
options=(--no-remote --build=missing --profile:all "$checkout/tests/packaging/consumers/conan/system" -o 'synod/*:algorithms_only=True')
"$conan" export "$checkout/tests/packaging/consumers/conan/installed" --no-remote --name xxhash --version "$(pkg-config --modversion libxxhash)"
"$conan" create "$checkout" "${options[@]}"
"$conan" install --requires 'synod/[*]' "${options[@]}" -g CMakeDeps -of packages
build_and_run conan "-DCMAKE_PREFIX_PATH=$work/packages" -DCMAKE_BUILD_TYPE=Debug -DCMAKE_CXX_STANDARD=20

echo "== generated files"
"$checkout/dev" amalgamate single
compile -Isingle project/bare_core/main.cpp -o tutorial
./tutorial
# Each file comes first once, and two units share a program.
printf '#include "synod/%s.hpp"\n' ring raft quorum >all.cpp
compile -Isingle project/algorithms.cpp all.cpp -o algorithms
./algorithms
# All files at once, and among them what the users of a bare core include.
{
  printf '#include "synod/%s.hpp"\n' zab paxos base/chrono replica/core_host store/{check_storage,memory_log}
  (cd single && find synod -name '*.hpp' -printf '#include "%p"\n')
} | compile -Isingle -fsyntax-only -xc++ -
# Every header of the algorithms that the manual names, and every example that uses only those, unless it needs Boost.
algorithms='synod/((ring|quorum|raft|paxos|zab|caspaxos|election|balance|resilience|consensus|store|check|base|hash)(/\w+)?|text|replica/core_host)\.hpp'
needs_boost() { ! compile "-I$checkout/include" -M -xc++ - <<<"#include \"$1\"" &>/dev/null; }
grep -ohE "$algorithms" "$checkout"/{README.md,docs/*.md} | sort -u | while read -r header; do
  [[ -f single/$header ]] || needs_boost "$header" || { echo "$header is missing" >&2; exit 1; }
done
checked=0
for example in "$checkout"/examples/{ring.cpp,docs/*.cpp}; do
  if grep -qP "^#include \"(?!$algorithms)synod/" "$example" || needs_boost "$example"; then continue; fi
  echo "${example##*/}"
  compile -Isingle -fsyntax-only "$example"
  checked=$((checked + 1))
done
[[ $checked -ge 10 ]]

# shellcheck shell=bash
# `need PART...` makes sure that tools and libraries are present: it installs the missing ones with
# apt-get or pip, or lists them and exits.

# part | Debian package | command, function or file that shows it is present | for a library, its name in scripts/probe
system_parts='
ninja         | ninja-build           | ninja
compiler      | g++                   | has_compiler
clang         | clang                 | has_clang
clang-19      | clang-19              | clang++-19
libc++        | libc++-19-dev         | /usr/lib/llvm-19/include/c++/v1/format
lld           | lld                   | ld.lld
ccache        | ccache                | ccache
clang-format  | clang-format-19       | clang-format-19
clang-tidy    | clang-tidy-22         | clang-tidy-22
shellcheck    | shellcheck            | shellcheck
boost         | libboost-dev          | /usr/include/boost/hana/version.hpp | Boost::headers
xxhash        | libxxhash-dev         | /usr/include/xxhash.h               | xxHash::xxhash
range-v3      | librange-v3-dev       | /usr/include/range/v3/version.hpp   | range-v3::range-v3
catch2        | catch2                | /usr/include/catch2/catch*.hpp      | Catch2::Catch2
cli11         | libcli11-dev          | /usr/include/CLI/CLI.hpp            | CLI11::CLI11
rocksdb       | librocksdb-dev        | /usr/include/rocksdb/db.h           | synod-found::rocksdb
sqlite        | libsqlite3-dev        | /usr/include/sqlite3.h              | SQLite3::SQLite3
lmdb          | liblmdb-dev           | /usr/include/lmdb.h                 | SYNOD_LMDB_LIBRARY
openssl       | libssl-dev            | /usr/include/openssl/ssl.h          | OpenSSL::SSL
crypt         | libcrypt-dev          | /usr/include/crypt.h                | synod-found::crypt
lua           | liblua5.1-0-dev       | /usr/include/lua5.1/lua.h           | synod-found::lua
nghttp2       | libnghttp2-dev        | /usr/include/nghttp2/nghttp2.h      | synod-found::nghttp2
protobuf      | libprotobuf-dev       | /usr/include/google/protobuf/any.h  | protobuf::libprotobuf
protoc        | protobuf-compiler     | protoc                              | protobuf::protoc
abseil        | libabsl-dev           | /usr/include/absl/time/time.h       | absl::time
grpc          | libgrpc++-dev         | /usr/include/grpcpp/grpcpp.h        | SYNOD_GRPC_HEADER
grpc-plugin   | protobuf-compiler-grpc | grpc_cpp_plugin                    | SYNOD_GRPC_PLUGIN
hiredis       | libhiredis-dev        | /usr/include/hiredis/hiredis.h      | synod-found::hiredis
zookeeper     | libzookeeper-mt-dev   | /usr/include/zookeeper/zookeeper.h  | synod-found::zookeeper
libcurl       | libcurl4-openssl-dev  | /usr/include/*/curl/curl.h          | CURL::libcurl
json          | nlohmann-json3-dev    | /usr/include/nlohmann/json.hpp      | nlohmann_json::nlohmann_json
benchmark     | libbenchmark-dev      | /usr/include/benchmark/benchmark.h  | benchmark::benchmark
libmemcached  | libmemcached-dev      | /usr/include/libmemcached/memcached.h
fmt           | libfmt-dev            | /usr/include/fmt/core.h
xlib          | libx11-dev            | /usr/include/X11/Xlib.h
ncurses       | libncurses-dev        | /usr/include/term.h
libraft       | libraft-dev           | /usr/include/raft.h
openssl-tool  | openssl               | openssl
git           | git                   | git
redis         | redis-tools           | redis-cli
redis-server  | redis-server          | redis-server
chromium      | chromium              | chromium
promtool      | promtool              | promtool
procps        | procps                | ps
curl          | curl                  | curl
systemd       | systemd               | systemd-analyze
strace        | strace                | strace
faketime      | faketime              | faketime
eatmydata     | libeatmydata1         | /usr/lib/*/libeatmydata.so
iproute2      | iproute2              | ip
etcd          | etcd-server           | etcd
etcdctl       | etcd-client           | etcdctl
nats          | nats-server           | /usr/sbin/nats-server
gcovr         | gcovr                 | gcovr
valgrind      | valgrind              | valgrind
pkg-config    | pkg-config            | pkg-config
python        | python3               | python3
venv          | python3-venv          | has_venv
mkdocs        | mkdocs                | mkdocs
material      | mkdocs-material       | has_material
doxygen       | doxygen               | doxygen
cross         | qemu-user             | qemu-aarch64
cross         | g++-aarch64-linux-gnu | aarch64-linux-gnu-g++
cross         | g++-i686-linux-gnu    | i686-linux-gnu-g++
cross         | debootstrap           | /usr/sbin/debootstrap
'
python_parts='conan==2.36.0 mypy==2.5.0 ruff==0.17.8'
cmake_package=cmake==4.4.5 # Debian's is too old
redis_py=redis==8.2.1 # the part named redis is redis-cli

expand_groups() {
  local part
  for part in "$@"; do
    case $part in
      library) expand_groups cmake ninja compiler boost xxhash ;;
      server) expand_groups library openssl cli11 json crypt lua ;;
      synod-etcd) expand_groups library openssl cli11 json nghttp2 protobuf protoc abseil ;;
      backends) expand_groups library openssl grpc grpc-plugin protobuf protoc hiredis zookeeper libcurl json ;;
      tests) expand_groups server rocksdb sqlite lmdb range-v3 catch2 ;;
      cmake) printf '%s ' cmake ;;
      conan | mypy | ruff | redis-py) printf '%s ' python venv "$part" ;;
      system) # except the cross compilers, which are large
        printf '%s ' cmake
        awk 'NF && $1 != "cross" { printf "%s ", $1 }' <<<"$system_parts"
        ;;
      *)
        grep -q "^$part " <<<"$system_parts" || { echo "dev: unknown part '$part'" >&2; exit 2; }
        printf '%s ' "$part"
        ;;
    esac
  done
}

has_compiler() {
  if [[ -z ${CXX-} ]]; then
    present c++ || present g++ || present clang++
  elif ! type -P "$CXX" >/dev/null && ! type -P "${CXX%% *}" >/dev/null; then
    echo "dev: CXX is '$CXX', which is not a program" >&2
    exit 1
  fi
}
has_cmake() { cmake -P scripts/probe/version.cmake >/dev/null 2>&1; }
has_clang() { scripts/find-clang >/dev/null; }
has_venv() { python3 -c 'import ensurepip' 2>/dev/null; }
has_material() { [[ $(mkdocs build --help 2>/dev/null) == *material* ]]; }

present() {
  case $1 in
    has_*) "$1" ;;
    /*) compgen -G "$1" >/dev/null ;;
    *) type -P "$1" >/dev/null ;;
  esac
}

libraries_found_by_cmake() { # empty without CMake or a compiler
  local folder
  folder=$(mktemp -d)
  if present ninja; then set -- -G Ninja; fi
  cmake -S scripts/probe -B "$folder" "$@" 2>/dev/null </dev/null || true
  rm -rf "$folder"
}

apt_get() { # argument...: waits for the locks of other package managers; apt's own option covers only one of them
  local call=(env DEBIAN_FRONTEND=noninteractive LC_ALL=C apt-get "$@") errors status end=$((SECONDS + 1800)) holder=''
  if [[ $(id -u) -ne 0 ]]; then call=(sudo "${call[@]}"); fi
  while true; do
    status=0
    { errors=$("${call[@]}" 2>&1 >&3 3>&- </dev/null) || status=$?; } 3>&1
    if [[ $status -eq 0 || $SECONDS -ge $end ]]; then break; fi
    grep -qE 'Could not get lock|lock was locked by another process' <<<"$errors" || break
    if [[ -z $holder ]]; then
      holder=$(grep -m 1 ' lock ' <<<"$errors")
      echo "dev: waiting up to 30 minutes for another package manager: ${holder#E: }" >&2
    fi
    sleep 2
  done
  if [[ -n $errors ]]; then echo "$errors" >&2; fi
  return $status
}

unpack_promtool() { # where it is part of the package prometheus, whose installation would start a server
  local folder copy=(install)
  if [[ $(id -u) -ne 0 ]]; then copy=(sudo install); fi
  echo "dev: not installed yet; copying promtool from the package prometheus to /usr/local/bin"
  folder=$(mktemp -d)
  (cd "$folder" && apt-get download -qq prometheus && dpkg-deb -x prometheus_*.deb . &&
    "${copy[@]}" usr/bin/promtool /usr/local/bin/) </dev/null ||
    { rm -rf "$folder"; echo "dev: that installation failed" >&2; exit 1; }
  rm -rf "$folder"
}

apt_install() { # package...
  local packages=() package version=19
  apt_get update -qq || echo "dev: apt-get update failed; trying anyway" >&2
  for package in "$@"; do
    if [[ $package == clang ]]; then # the oldest supported one, where the distribution has it
      if apt-get install --simulate clang-16 >/dev/null 2>&1; then version=16; fi
      packages+=("clang-$version" "libclang-rt-$version-dev")
    elif [[ $package == promtool ]] && ! apt-get install --simulate promtool >/dev/null 2>&1; then
      unpack_promtool
    else
      packages+=("$package")
    fi
  done
  if [[ ${#packages[@]} -eq 0 ]]; then return 0; fi
  echo "dev: not installed yet; running: apt-get install ${packages[*]}"
  apt_get install -qq -y --no-install-recommends "${packages[@]}" ||
    { echo "dev: that installation failed" >&2; exit 1; }
}

pip_install() { # name==version, into build/venv
  if [[ -f build/venv/$1 ]]; then return 0; fi
  echo "dev: installing $1 into build/venv"
  if [[ ! -x build/venv/bin/pip ]]; then python3 -m venv --clear build/venv; fi
  build/venv/bin/pip install --quiet --disable-pip-version-check "$1" </dev/null ||
    { echo "dev: that installation failed" >&2; exit 1; }
  touch "build/venv/$1"
}

need() { # part or group...
  local wanted names='' missing=() found=unknown name package probe target
  wanted=" $(expand_groups "$@")"
  if [[ $wanted == *" cmake "* ]] && ! has_cmake; then
    need python venv
    pip_install "$cmake_package"
    PATH=$PWD/build/venv/bin:$PATH
  fi
  while IFS='| ' read -r name package probe target; do
    if [[ -z $name || $wanted != *" $name "* ]] || present "$probe" </dev/null; then continue; fi
    if [[ -n $target ]]; then
      if [[ $found == unknown ]]; then found=$(libraries_found_by_cmake); fi
      if grep -qxF -- "-- found $target" <<<"$found"; then continue; fi
    fi
    names+=" $name"
    missing+=("$package")
  done <<<"$system_parts"

  if [[ -n $names ]]; then
    if ! present apt-get || { [[ $(id -u) -ne 0 ]] && ! present sudo; }; then
      echo "dev: missing:$names" >&2
      echo "dev: install them, or add their prefix to CMAKE_PREFIX_PATH (libraries) or PATH (tools)" >&2
      echo "dev: the Debian packages are: ${missing[*]}" >&2
      exit 1
    fi
    apt_install "${missing[@]}"
  fi
  if [[ $wanted == *" redis-py "* ]]; then pip_install "$redis_py"; fi
  for package in $python_parts; do
    if [[ $wanted == *" ${package%%=*} "* ]]; then pip_install "$package"; fi
  done
}

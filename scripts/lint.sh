# shellcheck shell=bash
# ./dev format and ./dev lint.

only_files= # one per line, if ./dev lint is given any

files() { # the files of the tree that match, without what is built
  if git rev-parse --is-inside-work-tree >/dev/null 2>&1; then
    git ls-files --cached --others --exclude-standard -- "$@"
  else
    local patterns=() pattern
    for pattern in "$@"; do patterns+=(-o -path "./$pattern"); done
    find . \( -path ./build -o -path ./.git \) -prune -o -type f \( "${patterns[@]:1}" \) -printf '%P\n'
  fi | while IFS= read -r file; do
    if [[ -f $file && (-z $only_files || $'\n'$only_files == *$'\n'"$file"$'\n'*) ]]; then echo "$file"; fi
  done
}

cmd_format() {
  need clang-format
  if [[ ${1-} != --check ]]; then
    files '*.[hi]pp' '*lanes.inc' '*.cpp' | xargs -r clang-format-19 -i
    return
  fi
  local wrong
  wrong=$(files '*.[hi]pp' '*lanes.inc' '*.cpp' | xargs -r clang-format-19 --dry-run 2>&1 |
    sed -nE 's/^([^ ]+:[0-9]+):[0-9]+: .*/format: \1/p' | uniq)
  if [[ -n $wrong ]]; then
    echo "$wrong"
    return 1
  fi
}

cmd_lint() {
  local failed=0 file named=()
  for file in "$@"; do
    if [[ $file != /* ]]; then file=${caller_directory:?}/$file; fi
    [[ -f $file ]] || { echo "lint: '$file' is not a file" >&2; exit 2; }
    file=$(realpath --relative-to=. "$file")
    named+=("$file")
    only_files+=$file$'\n'
  done
  python3 -B tests/mutants/apply.py || failed=1
  need tests backends synod-etcd benchmark fmt libraft git clang-format clang-tidy shellcheck ruff mypy
  cmd_format --check || failed=1
  if [[ $# -eq 0 ]]; then
    python3 -B scripts/lint_headers.py || failed=1
    lint_layers || failed=1
    lint_definitions || failed=1
  fi
  lint_tree || failed=1
  GLIBC_TUNABLES=glibc.malloc.hugetlb=1 python3 -B scripts/lint_sources.py "${named[@]}" || failed=1
  if [[ $failed -eq 0 ]]; then echo "dev: lint passed"; else echo "dev: lint failed"; fi
  return $failed
}

lint_layers() { # a folder includes only itself and those of earlier layers (docs/internals.md)
  # A header belongs to the longest path that matches it; paths joined by + count as one folder.
  # The headers directly in include/synod are in no layer.
  local layers=(base 'hash resilience' reflect 'check quorum ring' 'balance consensus' raft 'paxos zab'
    'machine store' replica 'caspaxos election net'
    'service wire' coordination 'runtime/calls runtime/wire' runtime/node runtime/disk
    runtime/shard/base 'runtime/shard/log runtime/shard/machine runtime/shard/protocol'
    'runtime/shard/map runtime/shard/transactions' 'runtime/shard/calls runtime/shard/recovery'
    'runtime/shard/backup runtime/shard/network runtime/shard/store' runtime/shard/node
    runtime/plain shard adapters/files+adapters/detail runtime/asio
    'adapters+adapters/detail/lock_engine sim' detail)
  # shellcheck disable=SC2016 # the program is awk's
  (cd include/synod && find . -mindepth 2 -type f -printf '%P\n' | LC_ALL=C sort | xargs awk -v layers="$(IFS=, && echo "${layers[*]}")" '
    function folder_of(path) {
      while (!(path in folder) && sub("/[^/]*$", "", path)) {}
      return path in folder ? folder[path] : ""
    }
    function complain(text) { print "lint: include/synod/" FILENAME text; failed = 1 }
    BEGIN {
      for (i = split(layers, layer, ","); i > 0; --i)
        for (j = split(layer[i], folders, " "); j > 0; --j)
          for (k = split(folders[j], paths, "+"); k > 0; --k) { folder[paths[k]] = paths[1]; rank[paths[1]] = i }
    }
    FNR == 1 { own = folder_of(FILENAME); if (!(own in rank)) complain(" is in no layer") }
    /^#include "synod\/[a-z_]+\// && own in rank {
      split($0, quoted, "\"")
      other = folder_of(substr(quoted[2], length("synod/") + 1))
      if (other != own && other in rank && rank[other] >= rank[own]) complain(":" FNR ": " other " is not below " own)
    }
    END { exit failed }')
}

lint_definitions() { # every .ipp file of definitions is in the compiled library, and in both implementation headers
  local file parts header failed=0
  included_by() { c++ -std=c++20 -Iinclude -MM -xc++ "$@" | tr ' ' '\n' | grep '\.ipp$'; }
  parts=$(included_by -DSYNOD_BUILDING_LIBRARY include/synod/detail/library/*.ipp)
  for header in service sharded; do
    for file in $(files 'include/*.ipp' | grep -v -e /library/ -e /local_nodes |
      grep -vxF -- "$(included_by include/synod/${header}_implementation.hpp)"); do
      echo "lint: ${header}_implementation.hpp lacks $file" && failed=1
    done
  done
  for file in $(files 'include/*.ipp'); do
    if [[ $(grep -cxF -- "$file" <<<"$parts") -ne 1 ]]; then
      echo "lint: $file must be in exactly one file of include/synod/detail/library" && failed=1
    fi
  done
  return $failed
}

lint_tree() { # cheap rules that no tool knows
  local failed=0 file
  complain() { # what, and the places (none: no complaint)
    if [[ -n $2 ]]; then
      echo "lint: $1: $2"
      failed=1
    fi
  }
  matches() { xargs -r grep "$@" || true; }

  complain tab "$(files '*.[hi]pp' '*.cpp' '*.cmake' '*.txt' '*.json' '*.py' '*.sh' dev .ci/run | matches -nP '\t')"
  complain "a path of one machine" \
    "$(files '*' | matches -nIE "$PWD/|(^|[^A-Za-z0-9._-])/(home|Users)/[a-z]")"
  complain "a header of ours in angle brackets" \
    "$(files 'include/*.[hi]pp' | matches -n '#include <synod/')"
  complain "metrics that bypass metrics_writer" \
    "$(files 'include/*.[hi]pp' 'apps/*pp' | matches -nE '"[^"]*# (TYPE|HELP) ' --exclude=metrics_writer.hpp)"
  complain "no #pragma once" "$(files 'include/*.[hi]pp' | matches -L '^#pragma once$')"
  while IFS= read -r file; do
    if [[ $(head -n 1 "$file") != '// SPDX-License-Identifier: BSL-1.0' ]]; then
      complain "the first line is not the licence's" "$file"
    fi
  done < <(files 'include/*.[hi]pp')
  return $failed
}

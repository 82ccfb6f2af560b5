# shellcheck shell=bash
# Runs the legs of a tier, for `run` and `release-check`. The caller defines `legs`, and calls `run_legs`.
# Each leg has a log and a result file in $logs. A leg passes if it exits with 0 and reports only allowed skips.
source .ci/skips.sh

side_by_side() { # function...
  local lane lanes=()
  trap 'kill "${lanes[@]}" 2>/dev/null; wait; exit 130' INT TERM HUP
  for lane in "$@"; do
    "$lane" &
    lanes+=($!)
  done
  wait
  trap - INT TERM HUP
}

stop_group() { # process group: asks it to end, and after five seconds kills it
  kill -- "-$1" 2>/dev/null || return 0
  for _ in {1..50}; do
    kill -0 -- "-$1" 2>/dev/null || return 0
    sleep 0.1
  done
  kill -KILL -- "-$1" 2>/dev/null
}

leg() { # name command...
  local name=$1 log=$logs/$1.log begin=$SECONDS status=0 group forbidden
  shift
  if [[ $selected != '  ' && $selected != *" $name "* ]]; then return; fi
  if is_done "$name"; then return; fi
  echo "== $name: $*"
  echo failed >"$logs/$name.result" || exit 2 # unless it runs to its end
  timeout --kill-after=10 "$leg_limit" "$@" >"$log" 2>&1 9>&- &
  group=$! # timeout starts a process group, which the terminal's signals do not reach
  trap 'kill $group 2>/dev/null; stop_group $group; exit 130' INT TERM HUP
  wait $group || status=$?
  stop_group $group
  trap - INT TERM HUP
  if [[ $status -eq 124 ]]; then echo "error: the leg did not end within $leg_limit s" >>"$log"; fi
  forbidden=$(skips_in "$log" | without_allowed_skips "$name")
  if [[ $status -eq 0 && -z $forbidden ]] && is_valid; then
    echo "passed in $((SECONDS - begin)) s" >"$logs/$name.result"
    echo "PASS $name ($((SECONDS - begin)) s)"
    skips_in "$log" | sed 's/^/    /'
    return
  fi
  {
    echo "FAIL $name ($((SECONDS - begin)) s), status $status; the log is $log"
    if [[ -n $forbidden ]]; then printf '%s\n' "these skips are not in .ci/allowed-skips:" "$forbidden"; fi
    if [[ $status -ne 0 ]]; then first_errors "$log"; fi
  } | sed '2,$s/^/    /'
}

first_errors() { # log
  grep -E 'error: |undefined (reference|symbol)|\*\*\*(Failed|Timeout|Exception)|^SUMMARY' "$1" | head -n 15
  grep -m 3 -A 6 ': FAILED:' "$1"
  grep -m 3 -A 25 -E '^(FAIL|ERROR): ' "$1" # Python's unittest
  echo ...
  tail -n 40 "$1"
}

# A tier may redefine these.
is_done() { false; }  # name: whether an earlier result stands
is_valid() { true; } # whether the result of the leg that has just ended counts

# shellcheck disable=SC2317 # `legs` calls these
leg_names() (
  leg() { echo "$1"; }
  side_by_side() { for each in "$@"; do "$each"; done; }
  legs
)

select_legs() { # [--list | name...]
  local name names
  names=$(leg_names)
  if [[ ${1-} == --help || ${1-} == -h ]]; then
    sed -n '2,3s/^# //p' ".ci/${0##*/}"
    exit
  elif [[ ${1-} == --list ]]; then
    echo "$names"
    exit
  fi
  for name in "$@"; do
    grep -qxF -- "$name" <<<"$names" || { echo "unknown leg '$name'; --list shows them" >&2; exit 2; }
  done
  selected=" $* "
}

# Prints a line for each leg, and the counts. Legs that were not selected and allowed skips count as skipped.
summarize() {
  local name result passed=0 failed=0 skipped=0
  for name in $(leg_names); do
    result=$(cat "$logs/$name.result" 2>/dev/null)
    if [[ $result == passed* ]]; then
      passed=$((passed + 1))
      skipped=$((skipped + $(skips_in "$logs/$name.log" | wc -l)))
    elif [[ -n $result || $selected == '  ' || $selected == *" $name "* ]]; then
      failed=$((failed + 1)) result=FAILED
    else
      skipped=$((skipped + 1)) result='not run'
    fi
    printf '%-28s%s\n' "$name" "$result"
  done
  echo "$passed passed, $failed failed, $skipped skipped"
  [[ $failed -eq 0 ]]
}

lock_checkout() { # until the caller exits: the tiers share their build folders
  mkdir -p build && exec 9<build || exit 2
  flock --nonblock 9 && return
  if [[ $? -eq 1 ]]; then echo "another run of the checks is using this checkout" >&2; fi
  exit 2
}

run_legs() { # log directory, seconds after which a leg fails
  logs=$1 leg_limit=$2
  mkdir -p "$logs" || exit 2
  legs
}

# shellcheck shell=bash
# ./dev coverage: the branches of include/ and apps/ that the tests never take.

cmd_coverage() { # [module...]
  local folder=build/coverage targets=() pattern='' module failed=0
  for module in "$@"; do
    if ! compgen -G "tests/*/$module/*_test.cpp" >/dev/null && [[ $module != support ]]; then
      echo "coverage: '$module' is not a test module; name a folder of tests/toolkit, tests/runtime or tests/programs, such as file_log" >&2
      exit 2
    fi
    targets+=("synod-test-$module")
    pattern+="${pattern:+|}$module"
  done
  need tests gcovr
  build coverage "${targets[@]:-all}"
  find "$folder" -name '*.gcda' -delete
  ctest --test-dir "$folder" --parallel "${CMAKE_BUILD_PARALLEL_LEVEL:-2}" --output-on-failure --no-tests=error \
    -L module -R "^(${pattern:-.*})(\.odd)?$" || failed=1
  rm -rf "$folder/html"
  mkdir "$folder/html"
  # Set GCOV if CXX is not the default g++.
  gcovr --root . --filter include/synod/ --filter apps/ --branches --exclude-throw-branches \
    --exclude-unreachable-branches --print-summary --txt "$folder/branches.txt" \
    --html-details "$folder/html/index.html" "$folder"
  echo "dev: wrote $folder/branches.txt (lines with branches never taken) and $folder/html/index.html"
  return $failed
}

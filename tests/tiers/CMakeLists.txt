# Tests of ./dev and of the runners in .ci.
find_package(Python3 3.15 QUIET COMPONENTS Interpreter)
if(NOT Python3_FOUND OR NOT LINUX)
  message(STATUS "synod: leaving out tests/tiers; they need Linux and Python 3.15")
  return()
endif()

file(GLOB modules CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*_test.py")
foreach(module IN LISTS modules)
  string(REGEX REPLACE ".*/(.+)_test.py" "tiers.\\1" name "${module}")
  add_test(NAME ${name} COMMAND Python3::Interpreter -B "${module}")
  set_tests_properties(${name} PROPERTIES TIMEOUT 120 LABELS extra)
  add_custom_target(synod-test-${name}) # `./dev test --all -R tiers` builds nothing
endforeach()

# Each <program>_<topic>_test.py is a unittest module that runs synod-<program> as a process.
# Modules named all_<topic>_test.py need every program. SYNOD_BIN is the folder of the programs.
find_package(Python3 QUIET COMPONENTS Interpreter)
if(NOT Python3_FOUND)
  message(STATUS "synod: leaving out tests/programs/processes; missing: Python 3")
  return()
endif()

file(GLOB modules CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*_test.py")
foreach(module IN LISTS modules)
  if(NOT module MATCHES "/((all|server|coordinator|etcd|proxy|ring|quorum|log|demo)_[^/]+)_test.py$")
    message(FATAL_ERROR "${module}: the name must begin with that of a program")
  endif()
  set(name programs.${CMAKE_MATCH_1})
  string(REPLACE all server program synod-${CMAKE_MATCH_2}) # the server has the most dependencies
  cmake_path(GET module FILENAME file)
  if(TARGET ${program})
    add_test(NAME ${name} COMMAND Python3::Interpreter -B "${CMAKE_CURRENT_SOURCE_DIR}/run_module.py" "${file}"
      WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
    set_tests_properties(${name} PROPERTIES TIMEOUT 300 LABELS programs
      ENVIRONMENT "SYNOD_BIN=$<TARGET_FILE_DIR:${program}>;SYNOD_BUILD=${PROJECT_BINARY_DIR}")
    add_custom_target(synod-test-${name}) # what `./dev test --all -R` builds for it
    add_dependencies(synod-test-${name} ${program})
    if(NOT program MATCHES "^synod-(proxy|quorum|ring)$")
      add_dependencies(synod-test-${name} synod-programs synod-docs-file_log synod-empty-log)
    endif()
  endif()
endforeach()
if(TARGET synod-test-programs.coordinator_status AND TARGET synod-library-sharded)
  add_dependencies(synod-test-programs.coordinator_status synod-upgrade-roles)
endif()
if(TARGET synod-test-programs.coordinator_recovery AND TARGET synod-fault-node)
  add_dependencies(synod-test-programs.coordinator_recovery synod-fault-node)
endif()

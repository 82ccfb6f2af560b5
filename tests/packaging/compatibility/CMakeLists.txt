# Today's programs against what the releases stored and printed (docs/compatibility.md).
if(TARGET synod-library-sharded)
  # Today's side of rolling_upgrade.py, and the services of released_output.py.
  add_executable(synod-upgrade-roles fixtures/upgrade_roles.cpp)
  target_link_libraries(synod-upgrade-roles PRIVATE synod-library-node synod-library-sharded synod-library-coordination)
  add_executable(synod-payment-roles fixtures/payment_roles.cpp)
  target_link_libraries(synod-payment-roles PRIVATE synod-library-node synod-library-sharded)
  if(NOT CMAKE_RUNTIME_OUTPUT_DIRECTORY) # with the programs of apps/
    set_target_properties(synod-upgrade-roles synod-payment-roles
      PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/examples")
  endif()
endif()

find_package(Python3 3.15 QUIET COMPONENTS Interpreter)

# synod_compatibility_test(<name> RUN <script> <argument> ... PROGRAMS <target> ...)
function(synod_compatibility_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "RUN;PROGRAMS")
  synod_list_missing(missing Python3::Interpreter ${arg_PROGRAMS})
  if(missing)
    message(STATUS "synod: leaving out the test compatibility.${name}; missing: ${missing}")
    return()
  endif()
  list(GET arg_PROGRAMS 0 program)
  add_test(NAME compatibility.${name} COMMAND Python3::Interpreter -B ${arg_RUN} --bin $<TARGET_FILE_DIR:${program}>
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
  set_tests_properties(compatibility.${name} PROPERTIES TIMEOUT 600 LABELS programs)
  add_custom_target(synod-test-compatibility.${name}) # what `./dev test --all -R` builds for it
  add_dependencies(synod-test-compatibility.${name} ${arg_PROGRAMS})
endfunction()

if(NOT TARGET synod::rocksdb)
  set(store --without-rocksdb)
endif()
synod_compatibility_test(stored_data RUN stored_data.py ${store} PROGRAMS synod-server synod-log)
synod_compatibility_test(replay RUN replay.py PROGRAMS synod-payment-roles synod-log)

foreach(program server etcd proxy)
  synod_compatibility_test(output.${program} RUN released_output.py --only ${program} PROGRAMS synod-${program})
endforeach()
synod_compatibility_test(output.coordinator RUN released_output.py --only coordinator PROGRAMS synod-coordinator synodctl)
foreach(kind plain sharded)
  synod_compatibility_test(output.${kind} RUN released_output.py --only ${kind} PROGRAMS synod-upgrade-roles synodctl)
endforeach()

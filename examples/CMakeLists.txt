# Every examples/<name>.cpp is a program of its own, synod-example-<name>. Every examples/docs/<name>.cpp is
# what a page of docs/ shows, synod-docs-<name>; adapters_<component>.cpp needs that component. Each is
# also a test: 0 from main is success. Most are among the "heavy" tests.
function(synod_example name file) # and the components that it needs
  add_executable(${name} ${file})
  target_link_libraries(${name} PRIVATE synod::synod ${ARGN})
  target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}")
  if(name MATCHES "-(balance|bounded_loads|contract|elect|errors|index|linearizability|load_balancing|paxos|placements|\
bare-core|quorum_expressions|quorums|reflection|replica|resilience|ring|ring_layouts|rings|typed_rings)$")
    set_target_properties(${name} PROPERTIES SYNOD_OWN_CODE ON)
  endif()
  add_test(NAME examples.${name} COMMAND ${name})
  set_tests_properties(examples.${name} PROPERTIES TIMEOUT 600)
endfunction()

file(GLOB examples CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.cpp")
list(FILTER examples EXCLUDE REGEX "/(bank|invoices).cpp$")
foreach(example IN LISTS examples)
  cmake_path(GET example STEM name)
  synod_example(synod-example-${name} ${example})
endforeach()

target_link_libraries(synod-example-counter PRIVATE $<TARGET_NAME_IF_EXISTS:synod-library-local_cluster>)
set_target_properties(synod-example-dynamo_read synod-example-stake_vote PROPERTIES SYNOD_OWN_CODE ON)
synod_program_alias(synod-example-embedded synod-example-counter)

# All that follows takes long to compile, and is left to ./dev test --all.
if(SYNOD_BUILD_TESTS AND NOT SYNOD_BUILD_PROGRAMS AND NOT "heavy" IN_LIST SYNOD_TESTS)
  return()
endif()
get_directory_property(tests_before TESTS)
synod_example(synod-example-invoices invoices.cpp)
synod_example(synod-example-custom-policies custom_policies/main.cpp)
synod_example(synod-example-bare-core bare_core/main.cpp)

# The bank is a service: it needs a network, a disk and somebody who pays.
if(TARGET synod::asio)
  add_executable(synod-example-bank bank.cpp)
  if(SYNOD_BUILD_PROGRAMS) # the one service that CI builds header-only, as README shows it
    target_link_libraries(synod-example-bank PRIVATE synod::asio)
  else()
    target_link_libraries(synod-example-bank PRIVATE synod-library-node)
  endif()
  add_test(NAME examples.synod-example-bank COMMAND sh -c
    "rm -rf bank && printf -- '- ann 100\nann bob 30\n' | $<TARGET_FILE:synod-example-bank> 1 1=127.0.0.1:0 bank")
  set_tests_properties(examples.synod-example-bank PROPERTIES TIMEOUT 120
    PASS_REGULAR_EXPRESSION "done, left 100\ndone, left 70")
endif()

find_package(SQLite3 QUIET)
if(TARGET synod::asio AND TARGET synod::rocksdb AND TARGET SQLite3::SQLite3)
  find_library(SYNOD_LMDB_LIBRARY lmdb)
  if(SYNOD_LMDB_LIBRARY) # ./dev disk-state builds its own program.
    add_executable(synod-disk-state-node EXCLUDE_FROM_ALL "${PROJECT_SOURCE_DIR}/tests/runtime/disk/large_state/node.cpp")
    target_include_directories(synod-disk-state-node PRIVATE "${PROJECT_SOURCE_DIR}")
    target_link_libraries(synod-disk-state-node PRIVATE synod-library-node synod::rocksdb SQLite3::SQLite3 "${SYNOD_LMDB_LIBRARY}")
  endif()
  if("heavy" IN_LIST SYNOD_TESTS)
    add_executable(synod-example-disk disk/main.cpp)
    target_link_libraries(synod-example-disk PRIVATE synod-library-node synod::rocksdb SQLite3::SQLite3)
    foreach(database rocksdb sqlite)
      set(run "echo append key abc | $<TARGET_FILE:synod-example-disk> ${database} 1 1=127.0.0.1:0 ${database} 2>/dev/null")
      add_test(NAME examples.synod-example-disk.${database} COMMAND sh -c "rm -rf ${database} && ${run} && ${run}")
      set_tests_properties(examples.synod-example-disk.${database} PROPERTIES TIMEOUT 120 PASS_REGULAR_EXPRESSION "3\n6")
    endforeach()
  endif()
endif()

if(TARGET synod::asio AND TARGET gRPC::grpc_cpp_plugin AND TARGET protobuf::protoc) # SYNOD_WITH_ETCD finds them
  add_subdirectory(grpc)
  target_compile_options(synod-example-grpc PRIVATE $<$<CONFIG:>:-O0>)
  set_source_files_properties("${CMAKE_CURRENT_BINARY_DIR}/grpc/bank.pb.cc" "${CMAKE_CURRENT_BINARY_DIR}/grpc/bank.grpc.pb.cc"
    TARGET_DIRECTORY synod-example-grpc PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
  add_test(NAME examples.synod-example-grpc COMMAND sh -c
    "rm -rf grpc/data && '$<TARGET_FILE:synod-example-grpc>' grpc/data")
  set_tests_properties(examples.synod-example-grpc PROPERTIES TIMEOUT 120)
endif()

find_package(Python3 QUIET COMPONENTS Interpreter)
if(TARGET SQLite3::SQLite3 AND TARGET protobuf::protoc AND TARGET protobuf::libprotobuf AND Python3_FOUND)
  add_subdirectory(sqlite_node)
  add_test(NAME examples.synod-example-sqlite-node
    COMMAND Python3::Interpreter -B "${PROJECT_SOURCE_DIR}/tests/toolkit/raft/sqlite_node_kills.py"
      $<TARGET_FILE:synod-example-sqlite-node>)
  set_tests_properties(examples.synod-example-sqlite-node PROPERTIES TIMEOUT 400)
endif()
if(TARGET synod::asio AND Python3_FOUND AND SYNOD_BUILD_TESTS AND "heavy" IN_LIST SYNOD_TESTS)
  add_executable(synod-coordination-roles "${PROJECT_SOURCE_DIR}/tests/runtime/coordination/processes/roles.cpp")
  synod_program_alias(synod-test-coordination.processes synod-coordination-roles) # what `./dev test --all -R` builds
  target_link_libraries(synod-coordination-roles PRIVATE synod-library-node synod-library-coordination)
  add_test(NAME coordination.processes
    COMMAND Python3::Interpreter -B "${PROJECT_SOURCE_DIR}/tests/runtime/coordination/processes/run.py"
      $<TARGET_FILE:synod-coordination-roles>)
  set_tests_properties(coordination.processes PROPERTIES TIMEOUT 400)
endif()

file(GLOB snippets CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/docs/*.cpp")
if(SYNOD_BUILD_TESTS AND NOT "heavy" IN_LIST SYNOD_TESTS)
  list(FILTER snippets INCLUDE REGEX "/file_log.cpp$") # it writes the log that synod-log is tried on
endif()
# The parts of the compiled library that a page's code uses.
foreach(name IN ITEMS byte_service protocols recipes service)
  set(parts_of_${name} node)
endforeach()
foreach(name IN ITEMS locks queues store)
  set(parts_of_${name} local_cluster coordination)
endforeach()
set(parts_of_bank_test local_cluster)
set(parts_of_coordination node coordination)
set(parts_of_sharding sharded)
set(parts_of_typed_machines local_cluster)
foreach(snippet IN LISTS snippets)
  cmake_path(GET snippet STEM name)
  list(TRANSFORM parts_of_${name} REPLACE ".+" "$<TARGET_NAME_IF_EXISTS:synod-library-\\0>" OUTPUT_VARIABLE parts)
  if(name MATCHES "^(async_call|byte_service|coordination|protocols|recipes|service|sharding)$")
    if(TARGET synod::asio)
      synod_example(synod-docs-${name} ${snippet} synod::asio ${parts})
    endif()
  elseif(name STREQUAL "tls") # with the certificates that its page makes
    if(TARGET synod::asio AND TARGET synod::tls)
      add_executable(synod-docs-tls ${snippet})
      target_link_libraries(synod-docs-tls PRIVATE synod::tls synod-library-node)
      add_test(NAME examples.synod-docs-tls COMMAND sh -ec
        "mkdir -p tls && cd tls && sed -n '/^```sh/,/^```\$/p' '${PROJECT_SOURCE_DIR}/docs/security.md' | grep -v '^```' >make && sh -e make && '$<TARGET_FILE:synod-docs-tls>'")
      set_tests_properties(examples.synod-docs-tls PROPERTIES TIMEOUT 120)
    endif()
  elseif(NOT name MATCHES "^adapters_(.*)$") # what needs a component: where it is there
    synod_example(synod-docs-${name} ${snippet} ${parts})
  elseif(TARGET synod::${CMAKE_MATCH_1})
    synod_example(synod-docs-${name} ${snippet} synod::${CMAKE_MATCH_1})
  endif()
endforeach()
if(TARGET synod-docs-service AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang") # Boost 1.74 does not detect its coroutines
  target_compile_definitions(synod-docs-service PRIVATE BOOST_ASIO_HAS_CO_AWAIT=1 BOOST_ASIO_HAS_STD_COROUTINE=1)
endif()
get_directory_property(long_ones TESTS)
list(REMOVE_ITEM long_ones ${tests_before})
set_property(TEST ${long_ones} APPEND PROPERTY LABELS extra) # what only ./dev test --all runs

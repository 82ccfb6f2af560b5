# Programs that search where a test only looks: ./dev sim, ./dev mutants, ./dev test --cluster.

# Simulated clusters. A hundred seeds are a test.
add_executable(synod-sim runtime/sim/search.cpp)
add_executable(synod-mutants EXCLUDE_FROM_ALL runtime/sim/mutants.cpp)
add_executable(synod-time-to-find EXCLUDE_FROM_ALL runtime/sim/time_to_find.cpp)
target_link_libraries(synod-mutants PRIVATE synod-mutated)
target_link_libraries(synod-time-to-find PRIVATE synod-mutated)
# Whole nodes: ./dev sim --nodes. One program serves seeds and mutants, at -O1 to compile sooner.
add_executable(synod-node-sim EXCLUDE_FROM_ALL runtime/sim/node/protocols.cpp runtime/sim/node/typed_services.cpp runtime/sim/node/search.cpp)
target_link_libraries(synod-node-sim PRIVATE synod-mutated)
# Sharded services, likewise: ./dev sim --shards.
add_executable(synod-shard-sim EXCLUDE_FROM_ALL runtime/sim/shard/programs.cpp runtime/sim/shard/recovery_search.cpp runtime/sim/shard/search.cpp)
target_link_libraries(synod-shard-sim PRIVATE synod-mutated)
if(TARGET synod::compiled)
  target_link_libraries(synod-node-sim PRIVATE synod-library-coordination_rules-mutants synod-library-plain_node-mutants)
  target_link_libraries(synod-shard-sim PRIVATE synod-library-sharded-mutants synod-library-coordination_handles-mutants)
endif()
if(NOT SYNOD_SHARED_CODE)
  target_compile_options(synod-node-sim PRIVATE -O1)
  target_compile_options(synod-shard-sim PRIVATE -O1)
endif()
foreach(search synod-sim synod-node-sim synod-shard-sim synod-mutants synod-time-to-find)
  target_link_libraries(${search} PRIVATE synod::synod)
  target_include_directories(${search} PRIVATE "${PROJECT_SOURCE_DIR}")
endforeach()

# What judges the histories of tests/programs/cluster: ./dev test --cluster. It must tell right from wrong itself.
add_executable(synod-judge programs/cluster/judge.cpp)
target_link_libraries(synod-judge PRIVATE synod::synod)
set_target_properties(synod-judge PROPERTIES SYNOD_OWN_CODE ON)

# The server under known wrong rules, one at a time, which those tests must find out:
# ./dev test --cluster --mutants. Built on demand.
if(SYNOD_BUILD_EXAMPLES AND SYNOD_BUILD_PROGRAMS AND NOT SYNOD_MISSING_server)
  file(GLOB server CONFIGURE_DEPENDS RELATIVE "${PROJECT_SOURCE_DIR}" ../apps/server/*.cpp ../apps/daemon/*.cpp)
  list(TRANSFORM server PREPEND "${SYNOD_MUTATED_DIR}/")
  add_executable(synod-server-mutants EXCLUDE_FROM_ALL ${server} programs/cluster/mutant.cpp)
  target_link_libraries(synod-server-mutants PRIVATE synod-mutated)
  target_link_libraries(synod-server-mutants PRIVATE synod-server-libraries synod-library-node-mutants)

  # The server with other quorums than a majority. Not optimised, which compiles much faster.
  add_executable(synod-server-quorums EXCLUDE_FROM_ALL programs/cluster/quorum_node.cpp)
  target_compile_options(synod-server-quorums PRIVATE -O0)
  target_link_libraries(synod-server-quorums PRIVATE synod-server-main)
endif()

# Every pair there is: too many questions for the sanitizers.
add_executable(synod-quorum-pairs EXCLUDE_FROM_ALL toolkit/quorum_expression/pairs.cpp)
target_link_libraries(synod-quorum-pairs PRIVATE synod::synod)
target_include_directories(synod-quorum-pairs PRIVATE "${PROJECT_SOURCE_DIR}")

if(NOT "searches" IN_LIST SYNOD_TESTS)
  set_target_properties(synod-sim synod-judge PROPERTIES EXCLUDE_FROM_ALL ON)
  return()
endif()
string(REGEX MATCH "-fsanitize|SYNOD_TESTS_BRIEF" is_brief "${CMAKE_CXX_FLAGS}")
set_target_properties(synod-node-sim synod-shard-sim PROPERTIES EXCLUDE_FROM_ALL OFF)
add_test(NAME sim.search COMMAND synod-sim --seeds 100)
# A search fails if its seeds do not exercise every fault. Fewer would not.
add_test(NAME sim.nodes COMMAND synod-node-sim --seeds $<IF:$<BOOL:${is_brief}>,200,1000>)
add_test(NAME sim.shards COMMAND synod-shard-sim --seeds $<IF:$<BOOL:${is_brief}>,240,500>)
add_test(NAME sim.recoveries COMMAND synod-shard-sim --recoveries --seeds $<IF:$<BOOL:${is_brief}>,60,500>)
set_tests_properties(sim.search sim.nodes sim.shards sim.recoveries PROPERTIES TIMEOUT 1800 COST 30 LABELS exhaustive)
file(GLOB histories CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/programs/cluster/histories/*.txt")
foreach(history IN LISTS histories)
  cmake_path(GET history STEM name)
  add_test(NAME judge.${name} COMMAND synod-judge ${history})
  if(NOT name STREQUAL "right")
    set_tests_properties(judge.${name} PROPERTIES PASS_REGULAR_EXPRESSION "^not linearizable|is no operation")
  endif()
endforeach()
if(NOT is_brief) # a search for the release check
  set_target_properties(synod-quorum-pairs PROPERTIES EXCLUDE_FROM_ALL OFF)
  add_test(NAME quorum_expression.pairs COMMAND synod-quorum-pairs)
  set_tests_properties(quorum_expression.pairs PROPERTIES TIMEOUT 900 LABELS exhaustive)
endif()

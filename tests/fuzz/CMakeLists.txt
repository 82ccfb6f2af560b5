# Every tests/fuzz/<name>.cpp is a libFuzzer target, synod-fuzz-<name>, run by `./dev fuzz [SECONDS]`.
file(GLOB targets CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.cpp")
if(NOT DEFINED SYNOD_MISSING_server)
  include("${PROJECT_SOURCE_DIR}/cmake/synod-programs.cmake")
endif()
if(NOT TARGET synod-found::lua OR NOT TARGET synod::tls)
  message(STATUS "synod: leaving out synod-fuzz-redis_batch; it needs Lua 5.1 and OpenSSL")
  list(FILTER targets EXCLUDE REGEX "/redis_batch.cpp$")
endif()
foreach(target IN LISTS targets)
  cmake_path(GET target STEM name)
  add_executable(synod-fuzz-${name} ${target})
  target_link_libraries(synod-fuzz-${name} PRIVATE synod::synod)
  target_include_directories(synod-fuzz-${name} PRIVATE "${PROJECT_SOURCE_DIR}")
  target_compile_options(synod-fuzz-${name} PRIVATE -fsanitize=fuzzer)
  target_link_options(synod-fuzz-${name} PRIVATE -fsanitize=fuzzer)
endforeach()

# Adds the text reader and further sources from apps/ to a target.
function(synod_fuzz_reader name)
  set(sources text/escape.cpp text/lines.cpp text/utf8.cpp ${ARGN})
  list(TRANSFORM sources PREPEND "${PROJECT_SOURCE_DIR}/apps/")
  target_sources(synod-fuzz-${name} PRIVATE ${sources})
endfunction()
synod_fuzz_reader(text_lines)
synod_fuzz_reader(key_list tool/keys.cpp)
synod_fuzz_reader(node_list table/csv.cpp synod-ring/node_row.cpp synod-ring/nodes.cpp)
synod_fuzz_reader(quorum_file synod-quorum/systems.cpp)

target_sources(synod-fuzz-resp_request PRIVATE
  "${PROJECT_SOURCE_DIR}/apps/server/batch.cpp"
  "${PROJECT_SOURCE_DIR}/apps/server/commands.cpp"
  "${PROJECT_SOURCE_DIR}/apps/server/database.cpp"
  "${PROJECT_SOURCE_DIR}/apps/server/resp_reader.cpp")
synod_fuzz_reader(users_file server/users_file.cpp)
target_link_libraries(synod-fuzz-users_file PRIVATE crypt)

if(TARGET synod-fuzz-redis_batch)
  file(GLOB machine CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/apps/server/*.cpp")
  list(FILTER machine INCLUDE REGEX "/(batch|commands|database|float_|key|lcs_|lua_|redis_)[^/]*$")
  target_sources(synod-fuzz-redis_batch PRIVATE ${machine})
  target_link_libraries(synod-fuzz-redis_batch PRIVATE synod-found::lua synod::tls)
  set_target_properties(synod-fuzz-redis_batch PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
endif()

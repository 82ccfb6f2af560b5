# Every tests/fuzz/<name>.cpp is a libFuzzer target, synod-fuzz-<name>, run by `./dev fuzz [SECONDS]`.
file(GLOB targets CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.cpp")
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
  "${PROJECT_SOURCE_DIR}/apps/server/commands.cpp"
  "${PROJECT_SOURCE_DIR}/apps/server/database.cpp"
  "${PROJECT_SOURCE_DIR}/apps/server/resp_reader.cpp")
target_sources(synod-fuzz-users_file PRIVATE
  "${PROJECT_SOURCE_DIR}/apps/server/users_file.cpp"
  "${PROJECT_SOURCE_DIR}/apps/text/escape.cpp"
  "${PROJECT_SOURCE_DIR}/apps/text/lines.cpp"
  "${PROJECT_SOURCE_DIR}/apps/text/utf8.cpp")
target_link_libraries(synod-fuzz-users_file PRIVATE crypt)

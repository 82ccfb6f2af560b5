# Every examples/<name>.cpp is a program of its own, synod-example-<name>. Every examples/docs/<name>.cpp is
# what a page of docs/ shows, synod-docs-<name>; adapters_<component>.cpp needs that component. Each is
# also a test: 0 from main is success. Most are among the "heavy" tests.
function(synod_example name file) # and the components that it needs
  add_executable(${name} ${file})
  target_link_libraries(${name} PRIVATE synod::synod ${ARGN})
  target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}")
  add_test(NAME examples.${name} COMMAND ${name})
  set_tests_properties(examples.${name} PROPERTIES TIMEOUT 120)
endfunction()

file(GLOB examples CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.cpp")
list(FILTER examples EXCLUDE REGEX "/(bank|invoices).cpp$")
foreach(example IN LISTS examples)
  cmake_path(GET example STEM name)
  synod_example(synod-example-${name} ${example})
endforeach()

synod_program_alias(synod-example-embedded synod-example-counter)

# All that follows takes long to compile, and is left to ./dev test --all.
if(SYNOD_BUILD_TESTS AND NOT SYNOD_BUILD_PROGRAMS AND NOT "heavy" IN_LIST SYNOD_TESTS)
  return()
endif()
get_directory_property(tests_before TESTS)
synod_example(synod-example-invoices invoices.cpp)
synod_example(synod-example-custom-policies custom_policies/main.cpp)

# The bank is a service: it needs a network, a disk and somebody who pays.
if(TARGET synod::asio)
  add_executable(synod-example-bank bank.cpp)
  if(SYNOD_BUILD_PROGRAMS) # header-only, as README shows it
    target_link_libraries(synod-example-bank PRIVATE synod::asio)
  else()
    target_link_libraries(synod-example-bank PRIVATE synod-service-node)
  endif()
  add_test(NAME examples.synod-example-bank COMMAND sh -c
    "rm -rf bank && printf -- '- ann 100\nann bob 30\n' | $<TARGET_FILE:synod-example-bank> 1 1=127.0.0.1:0 bank")
  set_tests_properties(examples.synod-example-bank PROPERTIES TIMEOUT 120
    PASS_REGULAR_EXPRESSION "done, left 100\ndone, left 70")
endif()

file(GLOB snippets CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/docs/*.cpp")
if(SYNOD_BUILD_TESTS AND NOT "heavy" IN_LIST SYNOD_TESTS)
  list(FILTER snippets INCLUDE REGEX "/file_log.cpp$") # it writes the log that synod-log is tried on
endif()
foreach(snippet IN LISTS snippets)
  cmake_path(GET snippet STEM name)
  if(name MATCHES "^(byte_service|protocols|async_call)$") # not with the usual node
    if(TARGET synod::asio)
      synod_example(synod-docs-${name} ${snippet} synod::asio)
    endif()
  elseif(name MATCHES "^(service|recipes)$")
    if(TARGET synod::asio)
      synod_example(synod-docs-${name} ${snippet} synod-service-node)
    endif()
  elseif(name STREQUAL "tls") # with the certificates that its page makes
    if(TARGET synod::asio AND TARGET synod::tls)
      add_executable(synod-docs-tls ${snippet})
      target_link_libraries(synod-docs-tls PRIVATE synod::tls synod-service-node)
      add_test(NAME examples.synod-docs-tls COMMAND sh -ec
        "mkdir -p tls && cd tls && sed -n '/^```sh/,/^```\$/p' '${PROJECT_SOURCE_DIR}/docs/tls.md' | grep -v '^```' >make && sh -e make && '$<TARGET_FILE:synod-docs-tls>'")
      set_tests_properties(examples.synod-docs-tls PROPERTIES TIMEOUT 120)
    endif()
  elseif(NOT name MATCHES "^adapters_(.*)$") # what needs a component: where it is there
    synod_example(synod-docs-${name} ${snippet})
  elseif(TARGET synod::${CMAKE_MATCH_1})
    synod_example(synod-docs-${name} ${snippet} synod::${CMAKE_MATCH_1})
  endif()
endforeach()
get_directory_property(long_ones TESTS)
list(REMOVE_ITEM long_ones ${tests_before})
set_property(TEST ${long_ones} APPEND PROPERTY LABELS extra) # what only ./dev test --all runs

if(NOT SYNOD_BUILD_PROGRAMS)
  return()
endif()

# The demo is a folder, and too long for a test.
file(GLOB demo CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/demo/*.cpp")
add_executable(synod-demo ${demo})
target_link_libraries(synod-demo PRIVATE synod::synod)
target_include_directories(synod-demo PRIVATE "${PROJECT_SOURCE_DIR}")

# From here on a program is one unit: most of the time of each file goes into headers that all of them include.
set(CMAKE_UNITY_BUILD ON)
set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)

set(without_rocksdb $<$<NOT:$<TARGET_EXISTS:synod::rocksdb>>:SYNOD_SERVER_WITHOUT_ROCKSDB>)

# The tools: every examples/synod-<name>/ is one. Options by CLI11; charts, tables and
# text are shared.
if(CLI11_FOUND)
  file(GLOB shared CONFIGURE_DEPENDS
    "${CMAKE_CURRENT_SOURCE_DIR}/plot/*.cpp"
    "${CMAKE_CURRENT_SOURCE_DIR}/table/*.cpp"
    "${CMAKE_CURRENT_SOURCE_DIR}/text/*.cpp"
    "${CMAKE_CURRENT_SOURCE_DIR}/tool/*.cpp")
  add_library(synod-tool-parts STATIC ${shared})
  target_link_libraries(synod-tool-parts PUBLIC synod::synod CLI11::CLI11)
  target_include_directories(synod-tool-parts PUBLIC "${PROJECT_SOURCE_DIR}")
  file(GLOB tools CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/synod-*/main.cpp")
  foreach(main IN LISTS tools)
    cmake_path(GET main PARENT_PATH folder)
    cmake_path(GET folder FILENAME tool)
    file(GLOB sources CONFIGURE_DEPENDS "${folder}/*.cpp")
    add_executable(${tool} ${sources})
    target_link_libraries(${tool} PRIVATE synod-tool-parts)
  endforeach()
  target_compile_definitions(synod-log PRIVATE ${without_rocksdb})
else()
  message(STATUS "synod: leaving out the tools and synod-proxy; missing: CLI11")
endif()

# The proxy: examples/proxy/, over HTTP by Boost.Beast.
if(CLI11_FOUND AND TARGET synod::asio)
  file(GLOB proxy CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/proxy/*.cpp")
  add_executable(synod-proxy ${proxy})
  target_link_libraries(synod-proxy PRIVATE synod::asio synod-tool-parts)
endif()

# The server: examples/server/, where its parts are there.
if(NOT SYNOD_MISSING_server)
  add_library(synod-server-libraries INTERFACE)
  target_link_libraries(synod-server-libraries INTERFACE
    synod::asio synod::tls $<TARGET_NAME_IF_EXISTS:synod::rocksdb> synod-tool-parts synod-found::crypt)
  target_compile_definitions(synod-server-libraries INTERFACE ${without_rocksdb})
  file(GLOB server CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/server/*.cpp")
  list(FILTER server EXCLUDE REGEX "/make_service.cpp$") # the fault tests have another
  add_library(synod-server-main OBJECT ${server})
  target_link_libraries(synod-server-main PUBLIC synod-server-libraries)
  add_custom_target(synod-server-parts) # its earlier name
  add_dependencies(synod-server-parts synod-server-main)
  add_executable(synod-server server/make_service.cpp)
  target_link_libraries(synod-server PRIVATE synod-server-main)
else()
  message(STATUS "synod: leaving out synod-server; missing: ${SYNOD_MISSING_server}")
endif()

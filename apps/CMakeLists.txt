# The servers, the proxy, the command-line tools and the demo.
if(NOT CMAKE_RUNTIME_OUTPUT_DIRECTORY)
  set(CMAKE_RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/examples") # a released path
endif()

# A program is one unit: most of the time of each file goes into headers that all of them include.
set(CMAKE_UNITY_BUILD ON)
set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)

# Ninja starts targets in the order of their definition, and this file takes longest. The rest of the server is below.
if(NOT SYNOD_MISSING_server)
  add_executable(synod-server server/make_service.cpp)
endif()

# The demo is a folder, and too long for a test.
file(GLOB demo CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/demo/*.cpp")
add_executable(synod-demo ${demo} text/escape.cpp text/lines.cpp text/width.cpp tool/files.cpp tool/keys.cpp)
target_link_libraries(synod-demo PRIVATE synod::synod)
target_include_directories(synod-demo PRIVATE "${PROJECT_SOURCE_DIR}")
set_target_properties(synod-demo PROPERTIES SYNOD_OWN_CODE ON)
# Their local names conflict with those of other files.
set_source_files_properties(demo/report.cpp demo/serve.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

set(without_rocksdb $<$<NOT:$<TARGET_EXISTS:synod::rocksdb>>:SYNOD_SERVER_WITHOUT_ROCKSDB>)

# The tools: every apps/synod-<name>/ is one. Options by CLI11; charts, tables and
# text are shared.
if(NOT SYNOD_MISSING_tools)
  file(GLOB shared CONFIGURE_DEPENDS
    "${CMAKE_CURRENT_SOURCE_DIR}/plot/*.cpp"
    "${CMAKE_CURRENT_SOURCE_DIR}/table/*.cpp"
    "${CMAKE_CURRENT_SOURCE_DIR}/text/*.cpp"
    "${CMAKE_CURRENT_SOURCE_DIR}/tool/*.cpp")
  add_library(synod-tool-parts STATIC ${shared})
  target_link_libraries(synod-tool-parts PUBLIC synod::synod CLI11::CLI11 nlohmann_json::nlohmann_json)
  target_include_directories(synod-tool-parts PUBLIC "${PROJECT_SOURCE_DIR}")
  # Mutants change the inline namespace, so all parts of a program must agree with the compiled library.
  target_link_libraries(synod-tool-parts PUBLIC ${SYNOD_IF_MUTANTS})
  file(GLOB tools CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/synod-*/main.cpp")
  foreach(main IN LISTS tools)
    cmake_path(GET main PARENT_PATH folder)
    cmake_path(GET folder FILENAME tool)
    file(GLOB sources CONFIGURE_DEPENDS "${folder}/*.cpp")
    add_executable(${tool} ${sources})
    target_link_libraries(${tool} PRIVATE synod-tool-parts)
  endforeach()
  target_compile_definitions(synod-log PRIVATE ${without_rocksdb})
  target_link_libraries(synod-log PRIVATE $<TARGET_NAME_IF_EXISTS:synod::asio>)
else()
  message(STATUS "synod: leaving out the tools and synod-proxy; missing: ${SYNOD_MISSING_tools}")
endif()

# The proxy: apps/proxy/, over HTTP by Boost.Beast.
if(NOT SYNOD_MISSING_tools AND TARGET synod::asio)
  file(GLOB proxy CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/proxy/*.cpp")
  add_executable(synod-proxy ${proxy})
  target_link_libraries(synod-proxy PRIVATE synod::asio synod-tool-parts)
endif()

# The demo of sharding is a separate program, so that the other does not wait for its node to compile.
if(NOT SYNOD_MISSING_tools AND TARGET synod::asio)
  file(GLOB sharded_demo CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/demo/sharded/*.cpp")
  set(demo_parts demo/page.cpp demo/process.cpp demo/resp.cpp demo/screen.cpp)
  add_executable(synod-sharded-demo EXCLUDE_FROM_ALL ${sharded_demo} ${demo_parts})
  target_link_libraries(synod-sharded-demo PRIVATE synod-library-sharded synod-tool-parts)
endif()

# What the servers share: apps/daemon/.
if(NOT SYNOD_MISSING_tools AND TARGET synod::asio AND TARGET synod::tls)
  add_library(synod-daemon-libraries INTERFACE)
  target_link_libraries(synod-daemon-libraries INTERFACE
    synod::asio synod::tls $<TARGET_NAME_IF_EXISTS:synod::rocksdb> synod-tool-parts)
  target_compile_definitions(synod-daemon-libraries INTERFACE ${without_rocksdb})
  file(GLOB daemon CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/daemon/*.cpp")
  add_library(synod-daemon STATIC EXCLUDE_FROM_ALL ${daemon})
  target_link_libraries(synod-daemon PUBLIC synod-daemon-libraries synod-library-node)
endif()

if(TARGET synod-daemon)
  add_executable(synod-coordinator coordinator/main.cpp coordinator/permissions_file.cpp)
  target_link_libraries(synod-coordinator PRIVATE synod-daemon synod-library-coordination)
  file(GLOB control CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/synodctl/*.cpp")
  add_executable(synodctl ${control})
  target_link_libraries(synodctl PRIVATE synod-tool-parts synod::tls synod-library-sharded synod-library-coordination
    $<$<PLATFORM_ID:Linux>:rt>) # timer_create, before glibc 2.34
endif()

# The server: apps/server/, where its parts are there.
if(NOT SYNOD_MISSING_server)
  add_library(synod-server-libraries INTERFACE)
  target_link_libraries(synod-server-libraries INTERFACE synod-daemon-libraries synod-found::crypt synod-found::lua)
  file(GLOB server CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/server/*.cpp")
  list(FILTER server EXCLUDE REGEX "/make_service.cpp$") # the fault tests have another
  add_library(synod-server-main OBJECT ${server})
  target_link_libraries(synod-server-main PUBLIC synod-daemon synod-server-libraries)
  target_link_libraries(synod-server PRIVATE synod-server-main)
else()
  message(STATUS "synod: leaving out synod-server; missing: ${SYNOD_MISSING_server}")
endif()

# The server for etcd's clients: apps/etcd/.
if(NOT SYNOD_MISSING_etcd_server)
  set(generated "${CMAKE_CURRENT_BINARY_DIR}/generated")
  file(MAKE_DIRECTORY "${generated}")
  add_custom_command(OUTPUT "${generated}/etcd.pb.cc" "${generated}/etcd.pb.h"
    COMMAND protobuf::protoc "--cpp_out=${generated}" etcd.proto
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}/etcd" DEPENDS etcd/etcd.proto protobuf::protoc VERBATIM)
  add_library(synod-etcd-messages STATIC "${generated}/etcd.pb.cc")
  set_target_properties(synod-etcd-messages PROPERTIES UNITY_BUILD OFF EXPORT_COMPILE_COMMANDS OFF SYNOD_OWN_CODE ON)
  target_compile_features(synod-etcd-messages PUBLIC cxx_std_20)
  target_compile_options(synod-etcd-messages PRIVATE -w)
  target_include_directories(synod-etcd-messages SYSTEM PUBLIC "${generated}")
  target_link_libraries(synod-etcd-messages PUBLIC protobuf::libprotobuf)

  file(GLOB etcd CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/etcd/*.cpp")
  add_executable(synod-etcd ${etcd})
  target_link_libraries(synod-etcd PRIVATE synod-daemon synod-library-coordination_rules
    synod-etcd-messages synod-found::nghttp2 absl::time)
  configure_file(etcd/synod-etcd-import "${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/synod-etcd-import" COPYONLY)
else()
  message(STATUS "synod: leaving out synod-etcd; missing: ${SYNOD_MISSING_etcd_server}")
endif()

# The component `programs`. OPTIONAL, so that the library can be installed without a build.
add_custom_target(synod-programs)
foreach(program synod-server synod-etcd synod-coordinator synodctl synod-proxy synod-ring synod-quorum synod-log)
  if(NOT TARGET ${program})
    continue()
  endif()
  add_dependencies(synod-programs ${program})
  if(SYNOD_INSTALL)
    if(NOT DEFINED CMAKE_INSTALL_RPATH_USE_LINK_PATH) # for libraries outside the system's directories
      set_target_properties(${program} PROPERTIES INSTALL_RPATH_USE_LINK_PATH ON)
    endif()
    install(TARGETS ${program} RUNTIME COMPONENT programs OPTIONAL)
    install(CODE "if(CMAKE_INSTALL_COMPONENT AND NOT EXISTS \"$<TARGET_FILE:${program}>\")
      message(STATUS \"Skipping ${program}: not built (target synod-programs)\")
    endif()" COMPONENT programs)
  endif()
endforeach()

# Installs a file if the program that it belongs to was built. TYPE is FILE or PROGRAM.
function(synod_install_with program type file folder)
  if(NOT SYNOD_INSTALL OR NOT TARGET ${program})
    return()
  endif()
  cmake_path(ABSOLUTE_PATH file NORMALIZE)
  if(NOT IS_ABSOLUTE "${folder}")
    set(folder "\${CMAKE_INSTALL_PREFIX}/${folder}")
  endif()
  install(CODE "if(EXISTS \"$<TARGET_FILE:${program}>\")
    file(INSTALL \"${file}\" DESTINATION \"${folder}\" TYPE ${type})
  endif()" COMPONENT programs)
endfunction()
set(data "${CMAKE_INSTALL_DATADIR}/synod")
synod_install_with(synod-server FILE ../examples/server/deploy/synod-server.service "${data}")
synod_install_with(synod-coordinator FILE coordinator/synod-coordinator.service "${data}")
foreach(server synod-server synod-coordinator synod-etcd)
  synod_install_with(${server} FILE coordinator/synod-alerts.yml "${data}")
endforeach()
synod_install_with(synod-quorum FILE ../examples/synod-quorum/nine.txt "${data}")
synod_install_with(synod-etcd PROGRAM etcd/synod-etcd-import "${CMAKE_INSTALL_BINDIR}")

# After find_package(Protobuf) and find_package(SQLite3).
add_custom_command(OUTPUT node.pb.cc node.pb.h
  COMMAND protobuf::protoc "-I${CMAKE_CURRENT_SOURCE_DIR}" --cpp_out=. node.proto
  DEPENDS node.proto VERBATIM)
set_source_files_properties(node.pb.cc PROPERTIES COMPILE_OPTIONS -w SKIP_PRECOMPILE_HEADERS ON)

add_executable(synod-example-sqlite-node main.cpp node.pb.cc)
target_include_directories(synod-example-sqlite-node SYSTEM PRIVATE "${CMAKE_CURRENT_BINARY_DIR}")
target_link_libraries(synod-example-sqlite-node PRIVATE synod::synod protobuf::libprotobuf SQLite3::SQLite3)

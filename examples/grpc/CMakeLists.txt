# After find_package(gRPC). In your own project, link synod::asio or synod::compiled instead of synod-library-node.
add_custom_command(OUTPUT bank.pb.cc bank.pb.h bank.grpc.pb.cc bank.grpc.pb.h
  COMMAND protobuf::protoc "-I${CMAKE_CURRENT_SOURCE_DIR}" --cpp_out=. --grpc_out=.
    "--plugin=protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin>" bank.proto
  DEPENDS bank.proto VERBATIM)
set_source_files_properties(bank.pb.cc bank.grpc.pb.cc PROPERTIES COMPILE_OPTIONS -w)

add_executable(synod-example-grpc main.cpp bank.pb.cc bank.grpc.pb.cc)
target_include_directories(synod-example-grpc PRIVATE "${PROJECT_SOURCE_DIR}")
target_include_directories(synod-example-grpc SYSTEM PRIVATE "${CMAKE_CURRENT_BINARY_DIR}")
target_link_libraries(synod-example-grpc PRIVATE synod-library-node gRPC::grpc++ protobuf::libprotobuf)

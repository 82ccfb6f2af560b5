# Prints `-- found TARGET` for each library that the build would find. Read by dependencies.sh.
cmake_minimum_required(VERSION 4.4)
project(synod_probe LANGUAGES CXX)

set(SYNOD_FIND_COMPONENTS ranges rocksdb asio tls redis zookeeper consul)
include(../../cmake/synod-dependencies.cmake)
include(../../cmake/synod-programs.cmake)
find_package(Catch2 CONFIG QUIET)
find_package(benchmark CONFIG QUIET)
find_package(SQLite3 QUIET)

get_directory_property(targets IMPORTED_TARGETS)
foreach(target IN LISTS targets)
  message(STATUS "found ${target}")
endforeach()

# Not by gRPC's package, which is fatal if it is incomplete.
find_file(SYNOD_GRPC_HEADER grpcpp/grpcpp.h)
find_program(SYNOD_GRPC_PLUGIN grpc_cpp_plugin)
find_library(SYNOD_LMDB_LIBRARY lmdb)
foreach(file SYNOD_LMDB_LIBRARY SYNOD_GRPC_HEADER SYNOD_GRPC_PLUGIN)
  if(${file})
    message(STATUS "found ${file}")
  endif()
endforeach()

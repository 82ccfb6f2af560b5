# A project that has synod's source, by add_subdirectory or by FetchContent, and strict warnings of
# its own: synod arrives by -I there, so its headers meet those warnings.
cmake_minimum_required(VERSION 4.4)
project(synod_consumer LANGUAGES CXX)

option(CONSUMER_FETCHES "FetchContent instead of add_subdirectory" OFF)
set(synod_source "${CMAKE_CURRENT_SOURCE_DIR}/../../../..")

if(CONSUMER_FETCHES)
  include(FetchContent)
  FetchContent_Declare(synod SOURCE_DIR "${synod_source}")
  FetchContent_MakeAvailable(synod)
else()
  add_subdirectory("${synod_source}" synod)
endif()

add_executable(consumer "${synod_source}/test_package/main.cpp" "${synod_source}/test_package/other.cpp")
target_link_libraries(consumer PRIVATE synod::synod)
target_compile_options(consumer PRIVATE -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Werror)

foreach(component IN ITEMS ranges rocksdb asio tls)
  if(TARGET synod::${component})
    add_executable(consumer_${component} "${synod_source}/test_package/${component}.cpp")
    target_link_libraries(consumer_${component} PRIVATE synod::${component})
  endif()
endforeach()

# Nothing of ours that is not the library reaches a consumer.
if(TARGET synod-test-main OR TARGET synod-demo OR SYNOD_INSTALL)
  message(FATAL_ERROR "synod builds or installs more than its library inside another project")
endif()
if(DEFINED gRPC_DIR OR DEFINED SYNOD_PROTOC OR DEFINED SYNOD_HIREDIS_LIBRARY)
  message(FATAL_ERROR "synod searches for the libraries of components that are off")
endif()
get_target_property(options synod INTERFACE_COMPILE_OPTIONS)
if(options)
  message(FATAL_ERROR "synod gives compile options to its consumers: ${options}")
endif()

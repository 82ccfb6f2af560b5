# The ring, the bank and the lock programs as a user's project. tests/packaging/consumers/run copies it out of the checkout,
# together with their sources.
cmake_minimum_required(VERSION 4.4)
project(synod_examples LANGUAGES CXX)

option(USES_COMPILED "Also build programs with the compiled library" OFF)
option(ALL_TARGETS_COMPILED "Expect that synod::asio links the compiled library too" OFF)

if(SYNOD_URL)
  include(FetchContent)
  FetchContent_Declare(synod GIT_REPOSITORY "${SYNOD_URL}" GIT_TAG "${SYNOD_COMMIT}")
  FetchContent_MakeAvailable(synod)
elseif(USES_COMPILED)
  find_package(synod 0.2 CONFIG REQUIRED COMPONENTS compiled)
else()
  find_package(synod 0.1 CONFIG REQUIRED COMPONENTS asio)
endif()

file(CONFIGURE OUTPUT expected_boost.hpp CONTENT [[
#include <boost/version.hpp>
static_assert(BOOST_VERSION == @EXPECTED_BOOST@, "compiled with Boost " BOOST_LIB_VERSION);
]])
add_compile_options(-include "${PROJECT_BINARY_DIR}/expected_boost.hpp")

add_executable(ring ring.cpp)
target_link_libraries(ring PRIVATE synod::synod)
add_executable(bank bank.cpp)
target_link_libraries(bank PRIVATE synod::asio)
if(NOT USES_COMPILED)
  return()
endif()

add_executable(lock_client locks/lock_client.cpp uses_library.cpp)
target_link_libraries(lock_client PRIVATE synod::asio)
if(ALL_TARGETS_COMPILED)
  target_compile_definitions(lock_client PRIVATE EXPECTS_LIBRARY)
endif()

foreach(source bank.cpp locks/lock_client.cpp locks/lock_node.cpp)
  cmake_path(GET source STEM name)
  add_executable(${name}_compiled ${source} uses_library.cpp)
  target_link_libraries(${name}_compiled PRIVATE synod::compiled)
  target_compile_definitions(${name}_compiled PRIVATE EXPECTS_LIBRARY)
endforeach()

# The library is position-independent.
add_library(plugin SHARED locks/lock_client.cpp uses_library.cpp)
target_link_libraries(plugin PRIVATE synod::compiled)
target_compile_definitions(plugin PRIVATE EXPECTS_LIBRARY)

# Settings that differ from the library's make a translation unit header-only, whatever it defines.
add_library(other_settings OBJECT uses_library.cpp)
target_link_libraries(other_settings PRIVATE synod::compiled)
target_compile_definitions(other_settings PRIVATE BOOST_ASIO_DISABLE_EPOLL SYNOD_SEPARATE_COMPILATION)

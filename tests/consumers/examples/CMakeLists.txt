# The ring and the bank as a user's project. tests/consumers/run copies it out of the checkout, together
# with their sources.
cmake_minimum_required(VERSION 3.25)
project(synod_examples LANGUAGES CXX)

if(SYNOD_URL)
  include(FetchContent)
  FetchContent_Declare(synod GIT_REPOSITORY "${SYNOD_URL}" GIT_TAG "${SYNOD_COMMIT}")
  FetchContent_MakeAvailable(synod)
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

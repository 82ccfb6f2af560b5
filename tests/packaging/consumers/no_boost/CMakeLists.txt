# A project that uses only synod::algorithms. no_boost.sh copies it and its sources out of the checkout.
cmake_minimum_required(VERSION 4.4)
project(no_boost LANGUAGES CXX)

if(SYNOD_URL)
  include(FetchContent)
  FetchContent_Declare(synod GIT_REPOSITORY ${SYNOD_URL} GIT_TAG ${SYNOD_COMMIT})
  FetchContent_MakeAvailable(synod)
else()
  find_package(synod 0.3 CONFIG REQUIRED COMPONENTS algorithms)
endif()
if(TARGET Boost::headers)
  message(FATAL_ERROR "Boost is not hidden")
endif()

link_libraries(synod::algorithms)
add_executable(algorithms algorithms.cpp)
add_executable(tutorial bare_core/main.cpp)

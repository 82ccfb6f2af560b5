# A project that contains synod, installs it, and exports a target that may link the compiled library.
cmake_minimum_required(VERSION 4.4)
project(synod_exporter LANGUAGES CXX)

set(SYNOD_INSTALL ON)
add_subdirectory(../../../.. synod)

add_library(wrapper INTERFACE)
target_link_libraries(wrapper INTERFACE synod::compiled)
install(TARGETS wrapper EXPORT wrapper)
install(EXPORT wrapper DESTINATION share/cmake/wrapper)

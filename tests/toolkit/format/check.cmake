# Compiles and runs format.cpp with the first compiler here whose standard library has <format>:
# COMPILER, or clang++-19 with libc++. Called by ctest with COMPILER, INCLUDES, OUT.
cmake_minimum_required(VERSION 4.4)

list(TRANSFORM INCLUDES PREPEND -I)
set(has_format "#include <version>\n#ifndef __cpp_lib_format\n#error none\n#endif\n#include <format>\n")
file(WRITE "${OUT}.probe.cpp" "${has_format}int main() {}\n")
foreach(compiler "${COMPILER}" "clang++-19;-stdlib=libc++")
  execute_process(COMMAND ${compiler} -std=c++20 "${OUT}.probe.cpp" -o "${OUT}"
    RESULT_VARIABLE status OUTPUT_QUIET ERROR_QUIET)
  if(NOT status EQUAL 0)
    continue()
  endif()
  execute_process(COMMAND ${compiler} -std=c++20 ${INCLUDES} "${CMAKE_CURRENT_LIST_DIR}/format.cpp" -o "${OUT}"
    COMMAND_ERROR_IS_FATAL ANY)
  execute_process(COMMAND "${OUT}" COMMAND_ERROR_IS_FATAL ANY)
  message(STATUS "formatted with ${compiler}")
  return()
endforeach()
message("SKIPPED: std::format: no compiler here has <format> (g++ 13, or clang++-19 with libc++-19-dev)")

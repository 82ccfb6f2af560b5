# Selects the compiler of a preset. Included before project().

# CMake reads CXX, LDFLAGS and CMAKE_PREFIX_PATH once per build directory. When a preset is configured
# with other values, discard what was detected with the previous ones.
if(DEFINED SYNOD_DETECTED_WITH AND NOT SYNOD_DETECTED_WITH STREQUAL SYNOD_PRESET_ENVIRONMENT)
  message(STATUS "synod: the environment changed; detecting compiler and libraries again")
  get_cmake_property(entries CACHE_VARIABLES)
  list(FILTER entries EXCLUDE REGEX "^CMAKE_(INSTALL_|MAKE_PROGRAM|TOOLCHAIN_FILE)")
  foreach(entry IN LISTS entries)
    get_property(type CACHE ${entry} PROPERTY TYPE)
    if(type MATCHES "PATH$" OR (NOT type STREQUAL "UNINITIALIZED" AND
        entry MATCHES "^(SYNOD_HAS_|CMAKE_HAVE_|CMAKE_CXX_COMPILER_ARG1$|CMAKE_EXE_LINKER_FLAGS$)"))
      unset(${entry} CACHE)
    endif()
  endforeach()
  file(REMOVE_RECURSE "${CMAKE_BINARY_DIR}/CMakeFiles/${CMAKE_VERSION}" "${CMAKE_BINARY_DIR}/huge_pages.so")
endif()
set(SYNOD_DETECTED_WITH "${SYNOD_PRESET_ENVIRONMENT}" CACHE INTERNAL "")

if(SYNOD_PRESET_CLANG AND NOT CMAKE_CXX_COMPILER)
  execute_process(COMMAND "${CMAKE_CURRENT_LIST_DIR}/../scripts/find-clang"
    OUTPUT_VARIABLE clang OUTPUT_STRIP_TRAILING_WHITESPACE)
  if(NOT clang)
    message(FATAL_ERROR "this preset needs clang 16 or newer with its sanitizers: set CXX, or run `./dev setup clang`")
  endif()
  set(ENV{CXX} "${clang}")
endif()

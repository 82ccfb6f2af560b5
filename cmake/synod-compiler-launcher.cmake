# What makes the compiler faster and leaves its output the same. A launcher of the user's replaces all of it.
option(SYNOD_WITH_CCACHE "Compile through ccache where it is installed" ON)
option(SYNOD_HUGE_PAGES "On Linux, the compiler asks for huge pages" OFF)
if(CMAKE_CXX_COMPILER_LAUNCHER)
  return()
endif()
set(launcher "")

# LD_PRELOAD cannot name a path with a space or a colon.
if(SYNOD_HUGE_PAGES AND CMAKE_HOST_LINUX AND NOT CMAKE_CROSSCOMPILING AND NOT CMAKE_BINARY_DIR MATCHES "[ :]")
  set(preloaded "${CMAKE_BINARY_DIR}/huge_pages.so")
  if("${CMAKE_CURRENT_LIST_DIR}/huge_pages.cpp" IS_NEWER_THAN "${preloaded}")
    separate_arguments(compiler_arguments UNIX_COMMAND "${CMAKE_CXX_COMPILER_ARG1}") # CXX="ccache g++"
    execute_process(COMMAND_ERROR_IS_FATAL ANY COMMAND "${CMAKE_CXX_COMPILER}" ${compiler_arguments}
      -shared -fPIC "${CMAKE_CURRENT_LIST_DIR}/huge_pages.cpp" -ldl -o "${preloaded}")
  endif()
  list(APPEND launcher LD_PRELOAD=${preloaded}
    GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=16777216:glibc.malloc.tcache_count=4000)
endif()

# A file that did not change is not compiled again, in this clone or in another.
find_program(SYNOD_CCACHE ccache)
mark_as_advanced(SYNOD_CCACHE)
if(SYNOD_WITH_CCACHE AND SYNOD_CCACHE)
  # Paths below the source directory count as relative ones. The shared code is not portable between clones, because
  # clang stores absolute paths in its precompiled headers.
  if(NOT SYNOD_SHARED_CODE)
    list(APPEND launcher CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1)
  endif()
  # A miss does not run the preprocessor twice. Precompiled headers count by content.
  list(APPEND launcher CCACHE_DEPEND=1
    CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime
    ${SYNOD_CCACHE})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    add_compile_options(-fpch-preprocess)
  elseif(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
  endif()
endif()

if(launcher)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env ${launcher})
endif()

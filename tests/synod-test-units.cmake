# Many files in one unit. Nearly all of a test's compile time goes into headers and templates that the other
# files of its program want as well, and a unit compiles each of those once.

# Shares the precompiled Catch2, unless the build has another precompiled header or gRPC's compiler flags invalidate it.
function(synod_precompile_catch target)
  if(NOT SYNOD_SHARED_CODE AND NOT target MATCHES "^synod-test-backends")
    target_precompile_headers(${target} REUSE_FROM synod-test-main)
  endif()
endfunction()

# synod_test_unit(<target> <unit>): adds a translation unit unless it exists. In it all headers
# come first and every file is in a namespace of its own, so that no name meets another file's.
function(synod_test_unit target unit)
  string(TOLOWER "${target}-${unit}.cpp" name)
  set(file "${CMAKE_CURRENT_BINARY_DIR}/units/${name}")
  get_target_property(sources ${target} SOURCES)
  if(file IN_LIST sources)
    return()
  endif()
  target_sources(${target} PRIVATE "${file}")
  set(includes "$<REMOVE_DUPLICATES:$<TARGET_PROPERTY:${target},${unit}_INCLUDES>>")
  set(bodies "$<TARGET_PROPERTY:${target},${unit}_BODIES>")
  set(examples "$<TARGET_PROPERTY:${target},${unit}_EXAMPLES>")
  file(GENERATE OUTPUT "${file}" CONTENT "$<JOIN:${includes},\n>\n$<JOIN:${bodies},\n>\n$<JOIN:${examples},\n>\n")
endfunction()

# synod_test_sources(<target> <unit> <file> ...): the namespace of tests/toolkit/zab/a_test.cpp is
# tests_toolkit_zab_a_test_cpp. A file that opens a namespace of the library, or chooses its headers, stays by itself.
function(synod_test_sources target unit)
  synod_test_unit(${target} ${unit})
  foreach(file IN LISTS ARGN)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${file}")
    file(STRINGS "${file}" special LIMIT_COUNT 1 REGEX "^(namespace synod|#define|#if __has_include)")
    if(special OR NOT SYNOD_TESTS_UNITS)
      target_sources(${target} PRIVATE "${file}")
    else()
      file(STRINGS "${file}" includes REGEX "^#include [<\"]")
      cmake_path(ABSOLUTE_PATH file)
      cmake_path(RELATIVE_PATH file BASE_DIRECTORY "${PROJECT_SOURCE_DIR}")
      string(MAKE_C_IDENTIFIER "${file}" name)
      set_property(TARGET ${target} APPEND PROPERTY ${unit}_INCLUDES ${includes})
      set_property(TARGET ${target} APPEND PROPERTY ${unit}_BODIES "namespace ${name} {\n#include \"${file}\"\n}")
    endif()
  endforeach()
endfunction()

# synod_test_files_alone(<target> <file> ...): those of the files that SYNOD_TEST_FILES names also become programs,
# built like <target>: synod-test-zab-a_test for tests/toolkit/zab/a_test.cpp. See `./dev test FILE`.
function(synod_test_files_alone target)
  foreach(file IN LISTS ARGN)
    if(NOT "tests/${file}" IN_LIST SYNOD_TEST_FILES)
      continue()
    endif()
    string(REGEX REPLACE "^(.+/)?([^/]+)/([^/]+)\\.cpp$" "synod-test-\\2-\\3" name "${file}")
    set(examples "${CMAKE_CURRENT_BINARY_DIR}/units/${name}-examples.cpp")
    file(GENERATE OUTPUT "${examples}" CONTENT "$<JOIN:$<TARGET_PROPERTY:${target},UNIT_EXAMPLES>,\n>\n")
    add_executable(${name} EXCLUDE_FROM_ALL "${file}" "${examples}")
    get_target_property(libraries ${target} LINK_LIBRARIES)
    get_target_property(has_own_code ${target} SYNOD_OWN_CODE)
    target_link_libraries(${name} PRIVATE ${libraries})
    set_target_properties(${name} PROPERTIES SYNOD_OWN_CODE "${has_own_code}")
    synod_precompile_catch(${name})
  endforeach()
endfunction()

# synod_test_example(<target> <folder> [WITHOUT <name> ...]): the unit also holds the code that it tests,
# apps/<folder>/*.cpp.
function(synod_test_example target folder)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "" "WITHOUT")
  file(GLOB files CONFIGURE_DEPENDS RELATIVE "${PROJECT_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}/apps/${folder}/*.cpp")
  foreach(name IN LISTS arg_WITHOUT)
    list(REMOVE_ITEM files apps/${folder}/${name}.cpp)
  endforeach()
  list(TRANSFORM files REPLACE ".+" "#include \"\\0\"")
  set_property(TARGET ${target} APPEND PROPERTY UNIT_EXAMPLES ${files})
endfunction()

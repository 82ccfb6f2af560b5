# Many files in one unit. Nearly all of a test's compile time goes into headers and templates that the other
# files of its program want as well, and a unit compiles each of those once.

# synod_test_program(<target>): a program of one unit, which synod_test_sources fills. In it all headers come
# first and every file is in a namespace of its own, so that no name meets another file's.
function(synod_test_program target)
  set(unit "${CMAKE_CURRENT_BINARY_DIR}/units/${target}.cpp")
  add_executable(${target} "${unit}")
  set(includes "$<REMOVE_DUPLICATES:$<TARGET_PROPERTY:${target},UNIT_INCLUDES>>")
  set(bodies "$<TARGET_PROPERTY:${target},UNIT_BODIES>")
  set(examples "$<TARGET_PROPERTY:${target},UNIT_EXAMPLES>")
  file(GENERATE OUTPUT "${unit}" CONTENT "$<JOIN:${includes},\n>\n$<JOIN:${bodies},\n>\n$<JOIN:${examples},\n>\n")
endfunction()

# synod_test_sources(<target> <file> ...): the namespace of tests/zab/a_test.cpp is tests_zab_a_test_cpp. A
# file that opens a namespace of the library, or chooses its headers, stays by itself.
function(synod_test_sources target)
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
      set_property(TARGET ${target} APPEND PROPERTY UNIT_INCLUDES ${includes})
      set_property(TARGET ${target} APPEND PROPERTY UNIT_BODIES "namespace ${name} {\n#include \"${file}\"\n}")
    endif()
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

# Beside the tests, most examples are compiled as one unit, which takes half the time: `synod-examples NAME`
# runs one. Its `main` is an ordinary function there, and must end with a `return`. The example's own
# program is then built on demand only.

# These need a component, arguments or the global namespace, or a page shows them whole, without a `return`.
set(by_themselves
  "-(adapters_.*|async_call|protocols|recipes|service|elect|file_log|reflection|counter|ring)$")

synod_test_program(synod-examples)
target_link_libraries(synod-examples PRIVATE synod::synod)
target_include_directories(synod-examples PRIVATE "${PROJECT_SOURCE_DIR}")

set(main "${CMAKE_CURRENT_BINARY_DIR}/units/main.cpp")
target_sources(synod-examples PRIVATE "${main}")
file(GENERATE OUTPUT "${main}" CONTENT [[
#include <cstring>
#define EXAMPLES $<JOIN:$<TARGET_PROPERTY:synod-examples,EXAMPLES>, >
#define EXAMPLE(name, space) namespace space { int main(); }
EXAMPLES
#undef EXAMPLE
#define EXAMPLE(name, space) if (count == 2 && std::strcmp(words[1], name) == 0) return space::main();
int main(int count, char** words) { EXAMPLES return 2; }
]])

function(synod_example_among_others name file)
  synod_test_sources(synod-examples "${file}")
  cmake_path(RELATIVE_PATH file BASE_DIRECTORY "${PROJECT_SOURCE_DIR}" OUTPUT_VARIABLE space)
  string(MAKE_C_IDENTIFIER "${space}" space)
  set_property(TARGET synod-examples APPEND PROPERTY EXAMPLES "EXAMPLE(\"${name}\", ${space})")
  set_target_properties(${name} PROPERTIES EXCLUDE_FROM_ALL ON)
  add_test(NAME examples.${name} COMMAND synod-examples ${name})

  # Among the others it would not be noticed if the example lacked an include: ctest --preset examples-alone.
  add_test(NAME examples.${name}.alone COMMAND_EXPAND_LISTS
    COMMAND "${CMAKE_CXX_COMPILER}" -std=c++20 -fsyntax-only "${file}"
      "-I$<JOIN:$<TARGET_PROPERTY:${name},INCLUDE_DIRECTORIES>,;-I>")
  set_tests_properties(examples.${name}.alone PROPERTIES TIMEOUT 120 LABELS alone)
endfunction()

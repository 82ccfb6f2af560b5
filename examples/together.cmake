# Beside the tests, most examples of the pages are compiled as two units, which takes half the time: `synod-examples NAME`
# runs one, or `synod-network-examples NAME`. Its `main` is an ordinary function there, and must end with a
# `return`. The example's own program is then built on demand only.

# These need RocksDB, arguments or the global namespace.
set(by_themselves "-(adapters_rocksdb|file_log|reflection)$")

function(synod_program_of_examples program library)
  synod_test_program(${program})
  target_link_libraries(${program} PRIVATE ${library})
  target_include_directories(${program} PRIVATE "${PROJECT_SOURCE_DIR}")
  set(main "${CMAKE_CURRENT_BINARY_DIR}/units/${program}-main.cpp")
  target_sources(${program} PRIVATE "${main}")
  string(CONFIGURE [[
#include <cstring>
#define EXAMPLES $<JOIN:$<TARGET_PROPERTY:@program@,EXAMPLES>, >
#define EXAMPLE(name, space) namespace space { int main(); }
EXAMPLES
#undef EXAMPLE
#define EXAMPLE(name, space) if (count == 2 && std::strcmp(words[1], name) == 0) return space::main();
int main(int count, char** words) { EXAMPLES return 2; }
]] text @ONLY)
  file(GENERATE OUTPUT "${main}" CONTENT "${text}")
endfunction()
synod_program_of_examples(synod-examples synod::synod)
if(TARGET synod::asio)
  synod_program_of_examples(synod-network-examples synod::asio)
endif()

function(synod_example_among_others program name file)
  synod_test_sources(${program} "${file}")
  cmake_path(RELATIVE_PATH file BASE_DIRECTORY "${PROJECT_SOURCE_DIR}" OUTPUT_VARIABLE space)
  string(MAKE_C_IDENTIFIER "${space}" space)
  set_property(TARGET ${program} APPEND PROPERTY EXAMPLES "EXAMPLE(\"${name}\", ${space})")
  set_target_properties(${name} PROPERTIES EXCLUDE_FROM_ALL ON)
  add_test(NAME examples.${name} COMMAND ${program} ${name})

  # Among the others it would not be noticed if the example lacked an include: ctest --preset examples-alone.
  add_test(NAME examples.${name}.alone COMMAND_EXPAND_LISTS
    COMMAND "${CMAKE_CXX_COMPILER}" -std=c++20 -fsyntax-only "${file}"
      "-I$<JOIN:$<TARGET_PROPERTY:${name},INCLUDE_DIRECTORIES>,;-I>")
  set_tests_properties(examples.${name}.alone PROPERTIES TIMEOUT 120 LABELS alone)
endfunction()

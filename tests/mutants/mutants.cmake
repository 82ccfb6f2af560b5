# A target that links synod-mutated compiles a copy of the sources with the mutants in it: see README.md.
# Included before any target is defined, so that the copy comes first in every include path.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(SYNOD_MUTATED_DIR "${PROJECT_BINARY_DIR}/mutated")
block()
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE "${PROJECT_SOURCE_DIR}"
    "${SYNOD_GLOB_ROOT}/include/[!.]*.[hi]pp" "${SYNOD_GLOB_ROOT}/include/[!.]*.inc" "${SYNOD_GLOB_ROOT}/apps/[!.]*.[ch]pp")
  file(GLOB tables CONFIGURE_DEPENDS "${CMAKE_CURRENT_LIST_DIR}/*.toml")
  list(TRANSFORM sources PREPEND "${SYNOD_MUTATED_DIR}/" OUTPUT_VARIABLE copies)
  list(TRANSFORM sources PREPEND "${PROJECT_SOURCE_DIR}/")
  add_custom_command(OUTPUT "${SYNOD_MUTATED_DIR}/.mutated" BYPRODUCTS ${copies}
    COMMAND Python3::Interpreter -B "${CMAKE_CURRENT_LIST_DIR}/apply.py" "${SYNOD_MUTATED_DIR}"
    DEPENDS ${sources} ${tables} "${CMAKE_CURRENT_LIST_DIR}/apply.py" COMMENT "Applying the mutants" VERBATIM)
endblock()
add_custom_target(synod-mutated-sources DEPENDS "${SYNOD_MUTATED_DIR}/.mutated")

add_library(synod-mutated INTERFACE)
add_dependencies(synod-mutated synod-mutated-sources)
target_compile_definitions(synod-mutated INTERFACE SYNOD_MUTANTS=1)
set(is_mutated $<IN_LIST:SYNOD_MUTANTS=1,$<TARGET_PROPERTY:COMPILE_DEFINITIONS>>)
include_directories(BEFORE "$<${is_mutated}:${SYNOD_MUTATED_DIR}/include;${SYNOD_MUTATED_DIR};${PROJECT_SOURCE_DIR}>")

# What the tests of modules, the compiled library and the programs link.
if(SYNOD_TESTS_MUTANTS)
  set(SYNOD_IF_MUTANTS $<BUILD_LOCAL_INTERFACE:synod-mutated>)
endif()

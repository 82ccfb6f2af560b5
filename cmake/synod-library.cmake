# synod::compiled, the optional compiled library (docs/installation.md). Nothing here is built unless a
# target links it or SYNOD_WITH_COMPILED is on.
#
# Each part is also a static library, synod-library-<part>, so that our own tests and programs wait only for
# the parts that they use. synod-library-<part>-mutants is the same with the mutants, which the searches always need.
# Out: SYNOD_LIBRARY_PARTS, and SYNOD_MUTANT_LIBRARY_PARTS (empty if the former have the mutants).
set(library_dir "${PROJECT_BINARY_DIR}/library")

# What the library is compiled with.
add_library(synod-library-flags INTERFACE)
target_link_libraries(synod-library-flags INTERFACE synod::asio ${SYNOD_IF_MUTANTS})
if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_CXX_FLAGS MATCHES "(^| )-O")
  set(optimized $<$<CONFIG:>:-O2>) # a library that is installed without a build type
endif()

# The header that compares a user's settings with the library's, generated from an object file that has them.
include("${CMAKE_CURRENT_LIST_DIR}/synod-library-check.cmake")
synod_write_settings_probe("${library_dir}/settings.cpp")
add_library(synod-library-settings OBJECT EXCLUDE_FROM_ALL "${library_dir}/settings.cpp")
target_link_libraries(synod-library-settings PRIVATE synod-library-flags)
target_compile_options(synod-library-settings PRIVATE -fno-lto)
set_target_properties(synod-library-settings PROPERTIES INTERPROCEDURAL_OPTIMIZATION OFF)
set(SYNOD_LIBRARY_CHECK_DIR "${library_dir}/include$<CONFIG>")
set(SYNOD_LIBRARY_CHECK "${SYNOD_LIBRARY_CHECK_DIR}/synod/base/detail/library_check.inc")
add_custom_command(OUTPUT "${SYNOD_LIBRARY_CHECK}"
  COMMAND "${CMAKE_COMMAND}" "-DOBJECT=$<TARGET_OBJECTS:synod-library-settings>" "-DHEADER=${SYNOD_LIBRARY_CHECK}"
    -P "${CMAKE_CURRENT_LIST_DIR}/synod-library-check.cmake"
  DEPENDS synod-library-settings $<TARGET_OBJECTS:synod-library-settings> VERBATIM)
add_custom_target(synod-library-check DEPENDS "${SYNOD_LIBRARY_CHECK}")

function(synod_library_interface target)
  add_dependencies(${target} synod-library-check)
  target_link_libraries(${target} PUBLIC synod::asio ${SYNOD_IF_MUTANTS})
  target_include_directories(${target} INTERFACE "$<BUILD_INTERFACE:${SYNOD_LIBRARY_CHECK_DIR}>")
  target_compile_definitions(${target} INTERFACE SYNOD_COMPILED_LIBRARY)
endfunction()

function(synod_compile_library_part target part)
  add_library(${target} STATIC EXCLUDE_FROM_ALL "${library_dir}/${part}.cpp")
  target_compile_definitions(${target} PRIVATE SYNOD_BUILDING_LIBRARY)
  set_target_properties(${target} PROPERTIES UNITY_BUILD OFF ARCHIVE_OUTPUT_DIRECTORY "${library_dir}")
endfunction()

set(SYNOD_LIBRARY_PARTS "")
set(SYNOD_MUTANT_LIBRARY_PARTS "")
function(synod_library_part part) # and the parts that it calls
  set(target synod-library-${part})
  file(CONFIGURE OUTPUT "${library_dir}/${part}.cpp" CONTENT "#include \"synod/detail/library/${part}.ipp\"\n")
  synod_compile_library_part(${target} ${part})
  synod_library_interface(${target})
  list(TRANSFORM ARGN PREPEND synod-library-)
  target_link_libraries(${target} PRIVATE synod-library-flags INTERFACE ${ARGN})
  target_compile_options(${target} PRIVATE ${optimized})
  if(NOT DEFINED CMAKE_POSITION_INDEPENDENT_CODE) # users may link it into a shared library
    set_target_properties(${target} PROPERTIES POSITION_INDEPENDENT_CODE ON)
  endif()
  list(APPEND SYNOD_LIBRARY_PARTS ${target})

  if(SYNOD_TESTS_MUTANTS)
    add_library(${target}-mutants ALIAS ${target})
  elseif(SYNOD_BUILD_TESTS)
    synod_compile_library_part(${target}-mutants ${part})
    list(TRANSFORM ARGN APPEND -mutants)
    target_link_libraries(${target}-mutants PUBLIC synod::asio synod-mutated INTERFACE ${ARGN})
    target_compile_definitions(${target}-mutants INTERFACE SYNOD_LINKS_LIBRARY)
    target_compile_options(${target}-mutants PRIVATE -O1) # compiles sooner
    list(APPEND SYNOD_MUTANT_LIBRARY_PARTS ${target}-mutants)
  endif()
  return(PROPAGATE SYNOD_LIBRARY_PARTS SYNOD_MUTANT_LIBRARY_PARTS)
endfunction()
synod_library_part(client)
synod_library_part(plain_node client)
synod_library_part(node plain_node)
synod_library_part(sharded client)
synod_library_part(local_cluster)
synod_library_part(coordination_rules)
synod_library_part(coordination_handles coordination_rules)
synod_library_part(coordination_calls)
synod_library_part(coordination_state coordination_rules)

add_library(synod-library-coordination INTERFACE)
target_link_libraries(synod-library-coordination INTERFACE
  synod-library-coordination_calls synod-library-coordination_handles synod-library-coordination_state)

list(TRANSFORM SYNOD_LIBRARY_PARTS REPLACE ".+" "$<TARGET_OBJECTS:\\0>" OUTPUT_VARIABLE library_objects)
add_library(synod-compiled STATIC ${library_objects})
add_library(synod::compiled ALIAS synod-compiled)
synod_library_interface(synod-compiled)
set_target_properties(synod-compiled PROPERTIES EXPORT_NAME compiled OUTPUT_NAME synod LINKER_LANGUAGE CXX)
if(NOT SYNOD_WITH_COMPILED)
  set_target_properties(synod-compiled PROPERTIES EXCLUDE_FROM_ALL ON)
endif()

# The rules of docs/data-safety.md, on real processes of a plain and of a sharded service.
find_package(Python3 3.15 QUIET COMPONENTS Interpreter)
if(NOT Python3_FOUND OR NOT TARGET synod-library-sharded)
  message(STATUS "synod: leaving out tests/runtime/faults; they need Python 3.15 and synod::compiled")
  return()
endif()

add_executable(synod-fault-node node.cpp)
target_link_libraries(synod-fault-node PRIVATE synod-library-node synod-library-sharded)
synod_program_alias(synod-test-faults synod-fault-node) # what `./dev test --all -R faults` builds

add_test(NAME faults
  COMMAND Python3::Interpreter -B "${CMAKE_CURRENT_SOURCE_DIR}/run.py" $<TARGET_FILE:synod-fault-node>)
set_tests_properties(faults PROPERTIES TIMEOUT 600 LABELS extra COST 20)

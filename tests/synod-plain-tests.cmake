# Tests that are no Catch program: plain mains, files that must not compile, and two units in one
# program.

# Every tests/toolkit/no_exceptions/*.cpp is a program of its own, without exceptions and RTTI: 0 from main is success.
set(without_exceptions -fno-exceptions -fno-rtti)
file(GLOB programs CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/toolkit/no_exceptions/*.cpp")
foreach(program IN LISTS programs)
  cmake_path(GET program STEM name)
  add_executable(synod-no-exceptions-${name} ${program})
  target_link_libraries(synod-no-exceptions-${name} PRIVATE synod::synod)
  target_compile_options(synod-no-exceptions-${name} PRIVATE ${without_exceptions})
  set_target_properties(synod-no-exceptions-${name} PROPERTIES SYNOD_OWN_CODE ON)
  target_include_directories(synod-no-exceptions-${name} PRIVATE "${PROJECT_SOURCE_DIR}")
  add_test(NAME no_exceptions.${name} COMMAND synod-no-exceptions-${name})
  set_tests_properties(no_exceptions.${name} PROPERTIES TIMEOUT 120)
endforeach()

# All headers in two units of one program: a function without `inline` does not link. They need no exceptions,
# except those listed here, which throw or catch, or include a header that does.
set(includes "")
set(plain_headers ${SYNOD_HEADERS})
list(FILTER plain_headers INCLUDE REGEX "\\.hpp$")
set(need_exceptions
  resilient_caller adapters/detail/backup_file adapters/files/restore runtime/node/checked_options
  sim/detail/simulated_background sim/detail/plain_process sim/detail/alarm_scheduler runtime/node/call_host
  runtime/plain/history_guard runtime/plain/node_settings runtime/plain/peer_access
  runtime/plain/plain_client runtime/plain/plain_clients runtime/plain/plain_group runtime/plain/plain_identity
  runtime/plain/plain_node runtime/plain/plain_node_base runtime/plain/plain_peers runtime/plain/plain_requests
  runtime/plain/plain_startup runtime/plain/plain_status runtime/plain/reconfiguration runtime/plain/recovery_gate
  runtime/plain/service_node
  adapters/files/sharded_backup sharded_cluster sim/detail/shard_hosts sim/detail/shard_process
  runtime/shard/base/checked_options runtime/shard/network/node_network runtime/shard/calls/shard_client runtime/shard/node/running_node
  runtime/shard/node/shard_node runtime/shard/node/node_health runtime/shard/node/operator_queries sim/detail/key_check
  disk_machine runtime/disk/disk_calls runtime/disk/disk_host runtime/disk/disk_loader
  runtime/disk/disk_executor runtime/disk/disk_holder runtime/disk/disk_pipeline runtime/disk/disk_startup
  runtime/disk/disk_worker runtime/disk/guarded_database sim/check_disk_machine sim/simulate_disk
  sim/detail/checked_database sim/detail/disk_testing sim/detail/service_cluster sim/detail/service_oracle)
list(TRANSFORM need_exceptions REPLACE ".+" "include/synod/\\0.hpp")
list(REMOVE_ITEM plain_headers ${need_exceptions})
foreach(header IN LISTS plain_headers)
  cmake_path(RELATIVE_PATH header BASE_DIRECTORY include)
  string(APPEND includes "#include \"${header}\"\n")
endforeach()
file(CONFIGURE OUTPUT two_units/all.cpp CONTENT "@includes@" @ONLY)
file(CONFIGURE OUTPUT two_units/main.cpp CONTENT "int main() {}\n")
add_library(synod-all-headers OBJECT "${CMAKE_CURRENT_BINARY_DIR}/two_units/all.cpp")
target_link_libraries(synod-all-headers PUBLIC synod::synod)
target_compile_options(synod-all-headers PRIVATE ${without_exceptions})
add_executable(synod-two-units "${CMAKE_CURRENT_BINARY_DIR}/two_units/main.cpp")
target_link_libraries(synod-two-units PRIVATE synod-all-headers)
target_link_options(synod-two-units PRIVATE $<TARGET_OBJECTS:synod-all-headers>) # the same unit once more
set_target_properties(synod-all-headers synod-two-units PROPERTIES SYNOD_OWN_CODE ON)
add_test(NAME two_units COMMAND synod-two-units)

# What users do with rings, compiled for the plain instruction set and for AVX2, in one program
# with SYNOD_ISA_NAMESPACES: it runs, and the disassembly shows that no function can be taken for its namesake.
# Without optimisation there are most functions to be taken for one.
find_package(Python3 COMPONENTS Interpreter)
if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
  foreach(level 0 2)
    foreach(unit plain avx2)
      add_library(synod-two-isas-${level}-${unit} OBJECT packaging/two_isas/unit.cpp)
      target_link_libraries(synod-two-isas-${level}-${unit} PRIVATE synod::synod)
      target_compile_definitions(synod-two-isas-${level}-${unit} PRIVATE UNIT=${unit} SYNOD_ISA_NAMESPACES)
      target_compile_options(synod-two-isas-${level}-${unit} PRIVATE -O${level} -fno-sanitize=all)
      set_target_properties(synod-two-isas-${level}-${unit} PROPERTIES SYNOD_OWN_CODE ON)
    endforeach()
    target_compile_options(synod-two-isas-${level}-avx2 PRIVATE -mavx2)
    add_executable(synod-two-isas-${level} packaging/two_isas/main.cpp
      $<TARGET_OBJECTS:synod-two-isas-${level}-plain> $<TARGET_OBJECTS:synod-two-isas-${level}-avx2>)
    set_target_properties(synod-two-isas-${level} PROPERTIES SYNOD_OWN_CODE ON)
    add_test(NAME two_isas.${level} COMMAND synod-two-isas-${level})
    if(Python3_FOUND AND CMAKE_OBJDUMP)
      add_test(NAME two_isas.${level}.disassembly
        COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/packaging/two_isas/check.py"
          "${CMAKE_OBJDUMP}"
          $<TARGET_OBJECTS:synod-two-isas-${level}-plain>
          $<TARGET_OBJECTS:synod-two-isas-${level}-avx2>)
    endif()
  endforeach()
endif()

if(LINUX)
  add_library(synod-hidden-library SHARED packaging/hidden_visibility/library.cpp)
  add_executable(synod-hidden-visibility packaging/hidden_visibility/main.cpp)
  set_target_properties(synod-hidden-library synod-hidden-visibility PROPERTIES
    CXX_VISIBILITY_PRESET hidden SYNOD_OWN_CODE ON)
  target_link_libraries(synod-hidden-library PUBLIC synod::synod)
  target_link_libraries(synod-hidden-visibility PRIVATE synod-hidden-library)
  add_test(NAME hidden_visibility COMMAND synod-hidden-visibility)
endif()

# Readers of a ring beside a writer, watched by the thread sanitizer, where the compiler has it.
include(CheckCXXSourceCompiles)
set(thread_sanitizer -fno-sanitize=all -fsanitize=thread)
list(JOIN thread_sanitizer " " CMAKE_REQUIRED_FLAGS)
check_cxx_source_compiles("int main() {}" SYNOD_HAS_THREAD_SANITIZER)
unset(CMAKE_REQUIRED_FLAGS)
if(SYNOD_HAS_THREAD_SANITIZER)
  foreach(part ring holder loads kv)
    add_executable(synod-${part}-threads runtime/threads/${part}.cpp)
    target_link_libraries(synod-${part}-threads PRIVATE synod::synod)
    target_compile_options(synod-${part}-threads PRIVATE ${thread_sanitizer})
    target_link_options(synod-${part}-threads PRIVATE ${thread_sanitizer})
    set_target_properties(synod-${part}-threads PROPERTIES SYNOD_OWN_CODE ON)
    add_test(NAME threads.${part} COMMAND synod-${part}-threads)
    set_tests_properties(threads.${part} PROPERTIES TIMEOUT 120)
  endforeach()
  target_compile_options(synod-holder-threads PRIVATE -O0)
else()
  message(STATUS "synod: leaving out tests/runtime/threads; the compiler has no thread sanitizer")
endif()

# A service under bad input, many threads and kill -9: watched by the sanitizers of the build, or else by the
# thread sanitizer. Not optimised, which compiles much faster.
if(TARGET synod::asio)
  add_executable(synod-service-threads runtime/threads/service.cpp)
  target_link_libraries(synod-service-threads PRIVATE synod::asio)
  target_include_directories(synod-service-threads PRIVATE "${PROJECT_SOURCE_DIR}")
  target_compile_options(synod-service-threads PRIVATE -O0)
  if(TARGET synod-ring-threads AND NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize") # g++ warns of the fences in Boost.Asio
    target_compile_options(synod-service-threads PRIVATE -fsanitize=thread $<$<CXX_COMPILER_ID:GNU>:-Wno-tsan>)
    target_link_options(synod-service-threads PRIVATE -fsanitize=thread)
    set_target_properties(synod-service-threads PROPERTIES SYNOD_OWN_CODE ON)
  else() # the library has the same sanitizers
    target_link_libraries(synod-service-threads PRIVATE $<TARGET_NAME_IF_EXISTS:synod-library-node>)
  endif()
  add_test(NAME threads.service COMMAND synod-service-threads)
  set_tests_properties(threads.service PROPERTIES TIMEOUT 300 ENVIRONMENT TSAN_OPTIONS=halt_on_error=1)
endif()

# std::format, with whichever compiler here has it.
add_test(NAME format
  COMMAND "${CMAKE_COMMAND}"
    "-DCOMPILER=${CMAKE_CXX_COMPILER}"
    "-DINCLUDES=$<TARGET_PROPERTY:synod-two-units,INCLUDE_DIRECTORIES>"
    "-DOUT=${CMAKE_CURRENT_BINARY_DIR}/format"
    -P "${CMAKE_CURRENT_SOURCE_DIR}/toolkit/format/check.cmake")
set_tests_properties(format PROPERTIES TIMEOUT 300 SKIP_REGULAR_EXPRESSION "SKIPPED: ")

if(Python3_FOUND)
  add_test(NAME hook_list COMMAND Python3::Interpreter -B "${CMAKE_CURRENT_SOURCE_DIR}/hooks/check_hook_list.py")
  set_tests_properties(hook_list PROPERTIES TIMEOUT 120)
endif()

# Every tests/must_not_compile/*.cpp, see the README there.
if(Python3_FOUND)
  file(GLOB refused CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/must_not_compile/*.cpp")
else()
  message(STATUS "synod: leaving out tests/must_not_compile; missing: Python3")
endif()
foreach(file IN LISTS refused)
  cmake_path(GET file STEM name)
  add_test(NAME must_not_compile.${name}
    COMMAND Python3::Interpreter -B "${CMAKE_CURRENT_SOURCE_DIR}/must_not_compile/check.py" "${file}"
      "--cxx=${CMAKE_CXX_COMPILER}" "--includes=$<TARGET_PROPERTY:synod-two-units,INCLUDE_DIRECTORIES>")
  set_tests_properties(must_not_compile.${name} PROPERTIES TIMEOUT 600 LABELS must_not_compile)
endforeach()

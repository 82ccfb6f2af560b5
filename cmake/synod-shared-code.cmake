# SYNOD_SHARED_CODE, for clang: our tests, examples and programs use one of two precompiled headers. The inline functions
# of each, and the templates that they instantiate, are compiled once instead of into every translation unit.
#
#   synod-shared-dependencies   the standard library, Boost and CLI11, and nothing of synod
#   synod-shared-interface      also the headers that users of the runtime include, without what the compiled library hides
#
# The second serves the parts of the compiled library and the targets that link one. Without it, each of them takes two to
# four times as long to compile under the sanitizers.
#
# Included last. A target with the property SYNOD_OWN_CODE is left alone. That is for targets with other code generation
# flags, and for those that depend on what is not included.
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang" OR NOT TARGET synod::compiled OR SYNOD_WITH_COMPILED)
  message(FATAL_ERROR "SYNOD_SHARED_CODE needs clang, and synod::asio, and excludes SYNOD_WITH_COMPILED")
endif()

set(dependency_headers
  algorithm array atomic bit charconv chrono cmath compare concepts condition_variable deque filesystem fstream functional
  future iomanip iostream list map memory mutex numeric optional random ranges set source_location span sstream string
  string_view system_error thread tuple unordered_map unordered_set variant vector
  boost/asio/executor_work_guard.hpp boost/asio/io_context.hpp boost/asio/ip/tcp.hpp boost/asio/post.hpp boost/asio/read.hpp
  boost/asio/signal_set.hpp boost/asio/steady_timer.hpp boost/asio/write.hpp
  boost/hana/accessors.hpp boost/hana/define_struct.hpp boost/hana/string.hpp boost/hana/tuple.hpp boost/intrusive/list.hpp)
if(CLI11_FOUND)
  list(APPEND dependency_headers CLI/CLI.hpp)
endif()
list(TRANSFORM dependency_headers REPLACE ".+" "<\\0>")

# An edit of anything that these include rebuilds every user of the runtime.
set(interface_headers check client coordination disk_machine kv local_cluster service sharded_client sharded_cluster
  sharded_service adapters/files/detail/data_log adapters/files/restore adapters/files/sharded_backup adapters/files/detail/shared_log)
if(TARGET synod::tls)
  list(APPEND interface_headers tls)
endif()
if(TARGET synod::rocksdb)
  list(APPEND interface_headers adapters/rocksdb/rocksdb_log)
endif()
list(TRANSFORM interface_headers REPLACE ".+" "<synod/\\0.hpp>")
list(APPEND interface_headers "${PROJECT_SOURCE_DIR}/tests/support/shared_instances.hpp")

# Optimized code runs ten times as fast under the sanitizers, and with the simple back end takes twice as long to compile.
# That pays for the shared code, the library, and the targets that spend minutes in their own. The precompiled headers are
# not optimized; clang would reject them only because __OPTIMIZE__ differs.
set(optimized_flags "-O1 -mllvm -fast-isel -mllvm -optimize-regalloc=false -Xclang -fno-validate-pch")
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS 17) # later ones lack the option, and make one pass
  string(APPEND optimized_flags " -mllvm -instcombine-max-iterations=1")
endif()
set(optimized_targets synod-test-machines synod-test-quorums synod-test-rings synod-sim synod-judge
  synod-no-exceptions-ring_memory synod-no-exceptions-machine_kv_memory)

include(CheckLinkerFlag)
check_linker_flag(CXX -fuse-ld=lld SYNOD_HAS_LLD)

function(synod_shared_code name) # and its headers
  set(target synod-shared-${name})
  set(source "${PROJECT_BINARY_DIR}/shared_${name}.cpp")
  file(CONFIGURE OUTPUT "${source}" CONTENT "")
  add_library(${target} STATIC EXCLUDE_FROM_ALL "${source}")
  target_link_libraries(${target} PUBLIC synod::asio $<TARGET_NAME_IF_EXISTS:CLI11::CLI11>)
  target_precompile_headers(${target} PRIVATE ${ARGN})
  target_compile_options(${target} PRIVATE -fpch-codegen "SHELL:-Xclang -building-pch-with-obj")
  set_source_files_properties("${source}" PROPERTIES COMPILE_FLAGS "${optimized_flags}")
  # Unused functions may call parts of the library that a program does not link.
  target_link_options(${target} INTERFACE LINKER:--gc-sections $<$<BOOL:${SYNOD_HAS_LLD}>:-fuse-ld=lld>)
  set_target_properties(${target} PROPERTIES SYNOD_OWN_CODE ON)
endfunction()
synod_shared_code(dependencies ${dependency_headers})
synod_shared_code(interface ${dependency_headers} ${interface_headers})
synod_library_interface(synod-shared-interface)
target_include_directories(synod-shared-interface PUBLIC "${PROJECT_SOURCE_DIR}" "${SYNOD_LIBRARY_CHECK_DIR}")
target_compile_definitions(synod-shared-interface PRIVATE SYNOD_COMPILED_LIBRARY)
target_link_libraries(synod-shared-interface PUBLIC
  $<TARGET_NAME_IF_EXISTS:synod::tls> $<TARGET_NAME_IF_EXISTS:synod::rocksdb>)
target_link_libraries(synod-compiled INTERFACE synod-shared-interface)
set_target_properties(synod-compiled synod-library-settings PROPERTIES SYNOD_OWN_CODE ON)

# The linker keeps the first copy of an inline function. Link options precede a program's unoptimized object files.
foreach(part IN LISTS SYNOD_LIBRARY_PARTS SYNOD_MUTANT_LIBRARY_PARTS)
  target_compile_options(${part} PRIVATE "SHELL:${optimized_flags}" -ffunction-sections)
  target_link_options(${part} INTERFACE $<TARGET_OBJECTS:${part}>)
endforeach()

# Sets OUT to whether the target is one of `interface_users`, or links one through other targets.
set(interface_users ${SYNOD_LIBRARY_PARTS} synod-compiled synod-log) # synod-log calls no part, but reads every format
function(synod_uses_interface out target)
  set(${out} FALSE)
  set(reached ${target})
  set(pending ${target})
  while(pending AND NOT ${out})
    list(POP_FRONT pending target)
    get_target_property(name ${target} NAME) # of an alias, that of its target
    if(name IN_LIST interface_users)
      set(${out} TRUE)
    endif()
    get_target_property(linked ${target} LINK_LIBRARIES)
    get_target_property(passed_on ${target} INTERFACE_LINK_LIBRARIES)
    string(REGEX MATCHALL "synod(-|::)[a-z_-]+" names "${linked};${passed_on}") # also within generator expressions
    foreach(name IN LISTS names)
      if(TARGET ${name} AND NOT name IN_LIST reached)
        list(APPEND reached ${name})
        list(APPEND pending ${name})
      endif()
    endforeach()
  endwhile()
  return(PROPAGATE ${out})
endfunction()

# Adds the shared code to the targets of a directory and of those below it.
function(synod_share_code directory)
  get_directory_property(targets DIRECTORY "${directory}" BUILDSYSTEM_TARGETS)
  foreach(target IN LISTS targets)
    if(target IN_LIST optimized_targets)
      target_compile_options(${target} PRIVATE "SHELL:${optimized_flags}")
    endif()
    get_target_property(type ${target} TYPE)
    get_target_property(has_own_code ${target} SYNOD_OWN_CODE)
    if(has_own_code OR NOT type MATCHES "^(EXECUTABLE|STATIC_LIBRARY|OBJECT_LIBRARY)$")
      continue()
    endif()
    synod_uses_interface(uses_interface ${target})
    set(shared synod-shared-dependencies)
    if(uses_interface)
      set(shared synod-shared-interface)
    endif()
    target_precompile_headers(${target} REUSE_FROM ${shared})
    target_link_libraries(${target} PRIVATE ${shared})
  endforeach()
  get_directory_property(below DIRECTORY "${directory}" SUBDIRECTORIES)
  foreach(subdirectory IN LISTS below)
    synod_share_code("${subdirectory}")
  endforeach()
endfunction()
synod_share_code("${PROJECT_SOURCE_DIR}")

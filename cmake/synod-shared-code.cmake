# SYNOD_SHARED_CODE, for clang: our tests, examples and programs share one precompiled header with nearly all of synod.
# Its inline functions, and the templates that they instantiate, are compiled once into synod-shared-code instead of
# into every translation unit. It takes the place of the compiled library, so all code is built header-only.
#
# Included last. A target with the property SYNOD_OWN_CODE is left alone. That is for targets with other code generation
# flags, and for small ones: loading the precompiled header takes as long as compiling a program on rings or quorums.
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang" OR NOT TARGET synod::asio OR SYNOD_WITH_COMPILED)
  message(FATAL_ERROR "SYNOD_SHARED_CODE needs clang, and synod::asio, and excludes SYNOD_WITH_COMPILED")
endif()

set(shared_headers ${SYNOD_HEADERS} ${SYNOD_ASIO_HEADERS})
set(shared_libraries synod::asio)
foreach(component IN ITEMS tls rocksdb)
  if(TARGET synod::${component})
    string(TOUPPER ${component} name)
    list(APPEND shared_headers ${SYNOD_${name}_HEADERS})
    list(APPEND shared_libraries synod::${component})
  endif()
endforeach()
list(FILTER shared_headers INCLUDE REGEX "\\.hpp$")
list(FILTER shared_headers EXCLUDE REGEX "/(fmt|xxhash|[a-z]+_implementation)\\.hpp$") # they change what a program means
list(FILTER shared_headers EXCLUDE REGEX "/sim/(detail/(node|shard|service)_|simulate_disk)") # each has one user
list(TRANSFORM shared_headers PREPEND "${PROJECT_SOURCE_DIR}/")
list(APPEND shared_headers "${PROJECT_SOURCE_DIR}/tests/support/shared_instances.hpp")
if(CLI11_FOUND)
  list(APPEND shared_headers <CLI/CLI.hpp>)
  list(APPEND shared_libraries CLI11::CLI11)
endif()

# Optimized code runs ten times as fast under the sanitizers, and with the simple back end takes twice as long to compile.
# That pays for the shared code, and for the targets that spend minutes in their own. The precompiled header is not
# optimized; clang would reject it only because __OPTIMIZE__ differs.
set(optimized_flags "-O1 -mllvm -fast-isel -mllvm -optimize-regalloc=false -Xclang -fno-validate-pch")
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS 17) # later ones lack the option, and make one pass
  string(APPEND optimized_flags " -mllvm -instcombine-max-iterations=1")
endif()
set(optimized_targets synod-test-machines synod-test-quorums synod-test-rings synod-sim synod-judge
  synod-no-exceptions-ring_memory synod-no-exceptions-machine_kv_memory)

file(CONFIGURE OUTPUT "${PROJECT_BINARY_DIR}/shared_code.cpp" CONTENT "")
add_library(synod-shared-code STATIC "${PROJECT_BINARY_DIR}/shared_code.cpp")
target_compile_definitions(synod-shared-code PUBLIC $<$<BOOL:${SYNOD_TESTS_MUTANTS}>:SYNOD_MUTANTS=1>)
target_link_libraries(synod-shared-code PUBLIC ${shared_libraries})
target_include_directories(synod-shared-code PUBLIC "${PROJECT_SOURCE_DIR}")
target_precompile_headers(synod-shared-code PRIVATE ${shared_headers})
target_compile_options(synod-shared-code PRIVATE -fpch-codegen "SHELL:-Xclang -building-pch-with-obj")

set_source_files_properties("${PROJECT_BINARY_DIR}/shared_code.cpp" PROPERTIES COMPILE_FLAGS "${optimized_flags}")

include(CheckLinkerFlag)
check_linker_flag(CXX -fuse-ld=lld SYNOD_HAS_LLD)
target_link_options(synod-shared-code INTERFACE LINKER:--gc-sections $<$<BOOL:${SYNOD_HAS_LLD}>:-fuse-ld=lld>)

# Adds the shared code to the targets of a directory and of those below it.
function(synod_share_code directory)
  get_directory_property(targets DIRECTORY "${directory}" BUILDSYSTEM_TARGETS)
  list(REMOVE_ITEM targets synod-shared-code)
  foreach(target IN LISTS targets)
    if(target IN_LIST optimized_targets)
      target_compile_options(${target} PRIVATE "SHELL:${optimized_flags}")
    endif()
    get_target_property(type ${target} TYPE)
    get_target_property(has_own_code ${target} SYNOD_OWN_CODE)
    if(has_own_code OR NOT type MATCHES "^(EXECUTABLE|STATIC_LIBRARY|OBJECT_LIBRARY)$")
      continue()
    endif()
    target_precompile_headers(${target} REUSE_FROM synod-shared-code)
    target_link_libraries(${target} PRIVATE synod-shared-code)
  endforeach()
  get_directory_property(below DIRECTORY "${directory}" SUBDIRECTORIES)
  foreach(subdirectory IN LISTS below)
    synod_share_code("${subdirectory}")
  endforeach()
endfunction()
synod_share_code("${PROJECT_SOURCE_DIR}")

cmake_minimum_required(VERSION 4.4)

# include/synod/version.hpp is the one place where the version is written.
file(STRINGS include/synod/version.hpp version_lines REGEX "#define SYNOD_VERSION_(MAJOR|MINOR|PATCH) ")
string(REGEX MATCHALL "[0-9]+" version_numbers "${version_lines}")
list(JOIN version_numbers "." version)

if(DEFINED SYNOD_PRESET_ENVIRONMENT)
  include(cmake/synod-preset-compiler.cmake)
endif()

project(synod
  VERSION ${version}
  DESCRIPTION "The algorithms distributed systems are built from, header-only, C++20"
  LANGUAGES CXX)

set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # there are no modules, and scanning needs clang-scan-deps

if(DEFINED SYNOD_PRESET_ENVIRONMENT)
  include(cmake/synod-preset-flags.cmake)
endif()
if(PROJECT_IS_TOP_LEVEL)
  include(cmake/synod-compiler-launcher.cmake)
endif()

# An option that defaults to ON if nothing is missing. Otherwise it stays out of the cache, so that the
# next configure run notices a dependency that has been installed since.
function(synod_option_if_found name what missing)
  if(DEFINED ${name} OR NOT missing)
    option(${name} "Enable ${what}" ON)
  else()
    message(STATUS "synod: leaving out ${what}; missing: ${missing}")
  endif()
endfunction()

function(synod_development_option name what package)
  set(missing "${SYNOD_MISSING_boost}")
  if(NOT PROJECT_IS_TOP_LEVEL)
    option(${name} "Enable ${what}" OFF)
  elseif(package AND NOT DEFINED ${name})
    find_package(${package} CONFIG QUIET)
    if(NOT ${package}_FOUND)
      set(missing ${package})
    endif()
  endif()
  synod_option_if_found(${name} "${what}" "${missing}")
endfunction()

include(cmake/synod-headers.cmake)

# What is found here must be visible to whoever adds this directory. A component is on where its
# parts are there, unless SYNOD_WITH_<COMPONENT> says otherwise.
set(CMAKE_FIND_PACKAGE_TARGETS_GLOBAL ON)
set(SYNOD_FIND_COMPONENTS ranges rocksdb asio tls)
foreach(component IN ITEMS ranges rocksdb asio tls)
  string(TOUPPER ${component} name)
  if(DEFINED SYNOD_WITH_${name} AND NOT SYNOD_WITH_${name})
    list(REMOVE_ITEM SYNOD_FIND_COMPONENTS ${component})
  endif()
endforeach()
# These are searched for only on request: gRPC's package is slow to load, and fatal if it is incomplete.
foreach(component IN ITEMS etcd redis zookeeper consul kubernetes)
  string(TOUPPER ${component} name)
  set(SYNOD_WITH_${name} OFF CACHE STRING "Enable synod::${component}: ON, OFF or AUTO (if found)")
  if(SYNOD_WITH_${name})
    list(APPEND SYNOD_FIND_COMPONENTS ${component})
  endif()
endforeach()
include(cmake/synod-dependencies.cmake)
foreach(component IN LISTS SYNOD_FIND_COMPONENTS)
  string(TOUPPER ${component} name)
  if(SYNOD_WITH_${name} STREQUAL "AUTO" AND SYNOD_MISSING_${component})
    message(STATUS "synod: leaving out synod::${component}; missing: ${SYNOD_MISSING_${component}}")
    set(SYNOD_WITH_${name} OFF)
  endif()
  synod_option_if_found(SYNOD_WITH_${name} synod::${component} "${SYNOD_MISSING_${component}}")
  if(SYNOD_WITH_${name})
    list(APPEND SYNOD_MISSING ${SYNOD_MISSING_${component}})
  endif()
endforeach()

if(PROJECT_IS_TOP_LEVEL AND (DEFINED SYNOD_TESTS OR SYNOD_TESTS_WITHOUT_CATCH))
  option(SYNOD_BUILD_TESTS "Enable the tests" ON) # requested by name, and not all need Catch2
endif()
synod_development_option(SYNOD_BUILD_TESTS "the tests" Catch2)
synod_development_option(SYNOD_BUILD_BENCHMARKS "the benchmarks" benchmark)
synod_development_option(SYNOD_BUILD_EXAMPLES "the examples" "")
option(SYNOD_BUILD_PROGRAMS "With the examples, the programs: server, tools and demo" ON)
option(SYNOD_BUILD_FUZZERS "Build the fuzz targets (needs clang)" OFF)
option(SYNOD_WITH_COMPILED "Build the compiled library by default, and install it" OFF)
option(SYNOD_SHARED_CODE "With clang, compile the code that tests and programs have in common once" OFF)
option(SYNOD_INSTALL "Install headers, CMake package and pkg-config file" ${PROJECT_IS_TOP_LEVEL})

if(SYNOD_BUILD_TESTS OR SYNOD_BUILD_BENCHMARKS OR SYNOD_BUILD_EXAMPLES OR SYNOD_BUILD_FUZZERS)
  list(APPEND SYNOD_MISSING ${SYNOD_MISSING_boost})
elseif(SYNOD_MISSING_boost)
  message(STATUS "synod: only synod::algorithms can be linked; missing: ${SYNOD_MISSING_boost}")
endif()
if(SYNOD_MISSING)
  list(REMOVE_DUPLICATES SYNOD_MISSING)
  list(JOIN SYNOD_MISSING ", " SYNOD_MISSING)
  message(FATAL_ERROR "synod needs: ${SYNOD_MISSING}. On Debian, `./dev setup` installs all of it.")
endif()

if(SYNOD_BUILD_TESTS)
  option(SYNOD_TESTS_MUTANTS "Tests of some modules once more under known wrong rules" OFF)
  include(tests/mutants/mutants.cmake)
endif()

# synod::algorithms: rings, quorums, cores, load balancing and resilience. Its headers are among those of synod::synod.
add_library(synod-algorithms INTERFACE)
add_library(synod::algorithms ALIAS synod-algorithms)
set_target_properties(synod-algorithms PROPERTIES EXPORT_NAME algorithms)
target_compile_features(synod-algorithms INTERFACE cxx_std_20)
target_include_directories(synod-algorithms INTERFACE "$<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>")
target_link_libraries(synod-algorithms INTERFACE xxHash::xxhash)

# synod::synod: the whole library but what needs more than headers of Boost and xxHash.
add_library(synod INTERFACE)
add_library(synod::synod ALIAS synod)
target_compile_features(synod INTERFACE cxx_std_20)
target_link_libraries(synod INTERFACE Boost::headers xxHash::xxhash)
target_sources(synod INTERFACE FILE_SET HEADERS BASE_DIRS include FILES ${SYNOD_HEADERS})
set(fragments ${SYNOD_HEADERS} ${SYNOD_ASIO_HEADERS}) # parts of headers, which CMake must not verify alone
list(FILTER fragments INCLUDE REGEX "\\.(inc|ipp)$")
set_source_files_properties(${fragments} PROPERTIES LANGUAGE NONE)

# synod::<component>: headers that need a part which not everybody has, and that part.
function(synod_component component)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "HEADERS;LIBS")
  add_library(synod-${component} INTERFACE)
  add_library(synod::${component} ALIAS synod-${component})
  set_target_properties(synod-${component} PROPERTIES EXPORT_NAME ${component})
  target_link_libraries(synod-${component} INTERFACE synod ${arg_LIBS})
  target_sources(synod-${component} INTERFACE
    FILE_SET HEADERS BASE_DIRS include FILES ${arg_HEADERS})
endfunction()

if(SYNOD_WITH_RANGES) # the views on range-v3, which cost a unit half a second
  synod_component(ranges HEADERS ${SYNOD_RANGES_HEADERS} LIBS range-v3::range-v3)
endif()
if(SYNOD_WITH_ROCKSDB) # the durable log
  synod_component(rocksdb HEADERS ${SYNOD_ROCKSDB_HEADERS} LIBS synod-found::rocksdb Threads::Threads)
endif()
if(SYNOD_WITH_ASIO) # the transport between nodes, services and their clients
  synod_component(asio HEADERS ${SYNOD_ASIO_HEADERS} LIBS Threads::Threads)
endif()
if(SYNOD_WITH_TLS) # the same with TLS
  synod_component(tls HEADERS ${SYNOD_TLS_HEADERS} LIBS OpenSSL::SSL Threads::Threads)
endif()

# The client of another engine. It is installed even if it is off here, since the installed package
# finds the library when a consumer requests the component.
function(synod_client_component component library)
  string(TOUPPER ${component} name)
  if(SYNOD_WITH_${name} AND NOT SYNOD_WITH_ASIO)
    message(FATAL_ERROR "synod::${component} needs synod::asio, but SYNOD_WITH_ASIO is off")
  elseif(NOT SYNOD_WITH_ASIO)
    return()
  endif()
  set(target synod-${component}-client) # synod-etcd is the server
  add_library(${target} INTERFACE)
  set_target_properties(${target} PROPERTIES EXPORT_NAME ${component})
  target_sources(${target} INTERFACE FILE_SET HEADERS BASE_DIRS include FILES ${SYNOD_${name}_HEADERS})
  if(SYNOD_WITH_${name})
    add_library(synod::${component} ALIAS ${target})
  else()
    set_target_properties(${target} PROPERTIES VERIFY_INTERFACE_HEADER_SETS OFF)
    set(library $<INSTALL_INTERFACE:${library}>)
  endif()
  target_link_libraries(${target} INTERFACE synod Threads::Threads ${library})
endfunction()
synod_client_component(etcd synod-found::grpc)
synod_client_component(redis synod-found::hiredis)
synod_client_component(zookeeper synod-found::zookeeper)
synod_client_component(consul synod-found::http)
synod_client_component(kubernetes synod-found::http)

if(SYNOD_WITH_ASIO AND CMAKE_SYSTEM_NAME MATCHES "Linux|Darwin")
  include(cmake/synod-library.cmake)
elseif(SYNOD_WITH_COMPILED)
  message(FATAL_ERROR "synod::compiled needs synod::asio, and Linux or macOS")
endif()

if(SYNOD_BUILD_TESTS OR SYNOD_BUILD_EXAMPLES OR SYNOD_BUILD_BENCHMARKS)
  include(cmake/synod-programs.cmake)
endif()
if(SYNOD_INSTALL)
  include(cmake/synod-install.cmake)
endif()
if(SYNOD_BUILD_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
if(SYNOD_BUILD_FUZZERS)
  add_subdirectory(tests/fuzz)
endif()
if(SYNOD_BUILD_BENCHMARKS)
  add_subdirectory(benchmarks)
endif()
if(SYNOD_BUILD_EXAMPLES)
  add_subdirectory(examples)
endif()
if(SYNOD_BUILD_EXAMPLES AND SYNOD_BUILD_PROGRAMS)
  add_subdirectory(apps)
endif()
if(SYNOD_BUILD_EXAMPLES AND SYNOD_BUILD_PROGRAMS AND SYNOD_BUILD_TESTS)
  if(NOT "modules" IN_LIST SYNOD_TESTS OR NOT "programs" IN_LIST SYNOD_TESTS)
    add_subdirectory(tests/runtime/faults) # not added by tests/, but tests/programs/processes runs its node
  endif()
  add_subdirectory(tests/programs/processes)
  add_subdirectory(tests/packaging/compatibility)
  add_subdirectory(tests/programs/tools)
endif()
if(SYNOD_SHARED_CODE)
  include(cmake/synod-shared-code.cmake)
endif()

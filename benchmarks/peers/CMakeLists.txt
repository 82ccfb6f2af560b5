# This library beside its rivals: `./dev bench peers`. libmemcached where it is installed; peers of
# other languages are programs of their own, which build-peers makes and this one starts.
add_executable(synod-bench-peers peers.cpp input.cpp ours.cpp our_core.cpp our_logs.cpp process.cpp)
target_link_libraries(synod-bench-peers PRIVATE synod::synod benchmark::benchmark)
target_include_directories(synod-bench-peers PRIVATE "${PROJECT_SOURCE_DIR}")
set_target_properties(synod-bench-peers PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/benchmarks") # beside its siblings
# No -march: synod has the flags that users get by default. The rivals are compiled for the host's CPU.

find_path(SYNOD_LIBMEMCACHED_INCLUDE_DIR libmemcached/memcached.h)
find_library(SYNOD_LIBMEMCACHED_LIBRARY memcached)
mark_as_advanced(SYNOD_LIBMEMCACHED_INCLUDE_DIR SYNOD_LIBMEMCACHED_LIBRARY)
if(SYNOD_LIBMEMCACHED_INCLUDE_DIR AND SYNOD_LIBMEMCACHED_LIBRARY)
  target_sources(synod-bench-peers PRIVATE libmemcached.cpp)
  target_compile_definitions(synod-bench-peers PRIVATE SYNOD_PEERS_LIBMEMCACHED=1)
  target_include_directories(synod-bench-peers SYSTEM PRIVATE "${SYNOD_LIBMEMCACHED_INCLUDE_DIR}")
  target_link_libraries(synod-bench-peers PRIVATE "${SYNOD_LIBMEMCACHED_LIBRARY}")
endif()

# Pinned like the other packages, because libraft.cpp depends on who frees which buffer.
find_package(PkgConfig QUIET)
if(PKG_CONFIG_FOUND)
  pkg_check_modules(SYNOD_LIBRAFT QUIET IMPORTED_TARGET raft=0.15.0)
endif()
if(TARGET PkgConfig::SYNOD_LIBRAFT)
  target_sources(synod-bench-peers PRIVATE libraft.cpp)
  target_compile_definitions(synod-bench-peers PRIVATE SYNOD_PEERS_LIBRAFT=1)
  target_link_libraries(synod-bench-peers PRIVATE PkgConfig::SYNOD_LIBRAFT)
endif()

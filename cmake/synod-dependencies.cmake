# Finds what synod stands on. Included by CMakeLists.txt and by the installed package alike, so that
# both resolve the same way, and who includes it decides what a missing part means.
#
# In:  SYNOD_FIND_COMPONENTS      the components whose parts are to be found too
# Out: SYNOD_MISSING              what synod::algorithms lacks; empty when all is there
#      SYNOD_MISSING_boost        what every other target lacks besides
#      SYNOD_MISSING_<component>  the same, of one component

set(SYNOD_MISSING "")
foreach(component boost algorithms ranges rocksdb asio tls etcd redis zookeeper consul kubernetes)
  set(SYNOD_MISSING_${component} "")
endforeach()

# Boost.Hana. Boost's own package first: newer CMake no longer ships FindBoost.
if(NOT TARGET Boost::headers)
  # Bare headers in CMAKE_PREFIX_PATH take precedence over the system's package.
  set(synod_boost_search NO_SYSTEM_ENVIRONMENT_PATH NO_CMAKE_SYSTEM_PATH)
  find_path(SYNOD_BOOST_INCLUDE_DIR boost/hana/version.hpp ${synod_boost_search})
  mark_as_advanced(SYNOD_BOOST_INCLUDE_DIR)
  if(NOT SYNOD_BOOST_INCLUDE_DIR)
    set(synod_boost_search "")
  endif()
  find_package(Boost 1.74 CONFIG QUIET ${synod_boost_search})
endif()
if(NOT TARGET Boost::headers)
  find_path(SYNOD_BOOST_INCLUDE_DIR boost/hana/version.hpp)
  if(SYNOD_BOOST_INCLUDE_DIR)
    add_library(Boost::headers INTERFACE IMPORTED)
    target_include_directories(Boost::headers INTERFACE "${SYNOD_BOOST_INCLUDE_DIR}")
  else()
    set(SYNOD_MISSING_boost "Boost (headers, 1.74 or newer)")
  endif()
endif()

# xxHash, header only. Debian ships no CMake package for it.
if(NOT TARGET xxHash::xxhash)
  find_package(xxHash CONFIG QUIET)
endif()
if(NOT TARGET xxHash::xxhash)
  find_path(SYNOD_XXHASH_INCLUDE_DIR xxhash.h)
  mark_as_advanced(SYNOD_XXHASH_INCLUDE_DIR)
  if(SYNOD_XXHASH_INCLUDE_DIR)
    add_library(xxHash::xxhash INTERFACE IMPORTED)
    target_include_directories(xxHash::xxhash INTERFACE "${SYNOD_XXHASH_INCLUDE_DIR}")
  else()
    list(APPEND SYNOD_MISSING "xxHash (0.8.1 or newer)")
  endif()
endif()

# range-v3, only for synod::ranges. No version: its version file accepts the exact one alone.
if("ranges" IN_LIST SYNOD_FIND_COMPONENTS AND NOT TARGET range-v3::range-v3)
  find_package(range-v3 CONFIG QUIET)
  if(NOT TARGET range-v3::range-v3)
    set(SYNOD_MISSING_ranges "range-v3 (0.12)")
  endif()
endif()

# Threads, for RocksDB and Boost.Asio.
if(SYNOD_FIND_COMPONENTS MATCHES "rocksdb|asio|tls|etcd|redis|zookeeper|consul|kubernetes" AND NOT TARGET Threads::Threads)
  find_package(Threads QUIET)
  if(NOT TARGET Threads::Threads)
    set(SYNOD_MISSING_rocksdb "threads")
    set(SYNOD_MISSING_asio "threads")
    set(SYNOD_MISSING_tls "threads")
  endif()
endif()

# RocksDB, only for synod::rocksdb: the shared library where there is one. Its own package is not
# asked: it wants the development files of whatever it was built with.
if("rocksdb" IN_LIST SYNOD_FIND_COMPONENTS AND NOT TARGET synod-found::rocksdb)
  find_path(SYNOD_ROCKSDB_INCLUDE_DIR rocksdb/db.h)
  find_library(SYNOD_ROCKSDB_LIBRARY NAMES rocksdb rocksdb-shared)
  mark_as_advanced(SYNOD_ROCKSDB_INCLUDE_DIR SYNOD_ROCKSDB_LIBRARY)
  if(SYNOD_ROCKSDB_INCLUDE_DIR AND SYNOD_ROCKSDB_LIBRARY)
    add_library(synod-found::rocksdb UNKNOWN IMPORTED GLOBAL)
    set_target_properties(synod-found::rocksdb PROPERTIES
      IMPORTED_LOCATION "${SYNOD_ROCKSDB_LIBRARY}"
      INTERFACE_INCLUDE_DIRECTORIES "${SYNOD_ROCKSDB_INCLUDE_DIR}")
  else()
    list(APPEND SYNOD_MISSING_rocksdb "RocksDB (7.8 or newer)")
  endif()
endif()

# Boost.Asio, for the components that use the network. Boost's headers may be there without it.
if(SYNOD_FIND_COMPONENTS MATCHES "asio|tls|etcd|redis|zookeeper|consul|kubernetes" AND TARGET Boost::headers)
  get_target_property(SYNOD_BOOST_DIRS Boost::headers INTERFACE_INCLUDE_DIRECTORIES)
  find_path(SYNOD_ASIO_INCLUDE_DIR boost/asio/ip/tcp.hpp HINTS ${SYNOD_BOOST_DIRS})
  mark_as_advanced(SYNOD_ASIO_INCLUDE_DIR)
  if(NOT SYNOD_ASIO_INCLUDE_DIR)
    list(APPEND SYNOD_MISSING_asio "Boost.Asio (1.74 or newer)")
    list(APPEND SYNOD_MISSING_tls "Boost.Asio (1.74 or newer)")
  endif()
endif()

# OpenSSL, only for synod::tls.
if("tls" IN_LIST SYNOD_FIND_COMPONENTS AND NOT TARGET OpenSSL::SSL)
  find_package(OpenSSL 1.1.1 QUIET)
  if(NOT TARGET OpenSSL::SSL)
    list(APPEND SYNOD_MISSING_tls "OpenSSL (1.1.1 or newer)")
  endif()
endif()

foreach(component etcd redis zookeeper consul kubernetes)
  list(APPEND SYNOD_MISSING_${component} ${SYNOD_MISSING_asio})
endforeach()

# grpc++, only for synod::etcd. Debian's CMake package for it is a fatal error without the code
# generators, which synod does not need; pkg-config works then.
if("etcd" IN_LIST SYNOD_FIND_COMPONENTS AND NOT TARGET synod-found::grpc)
  find_program(SYNOD_GRPC_PLUGIN grpc_cpp_plugin)
  mark_as_advanced(SYNOD_GRPC_PLUGIN)
  if(NOT TARGET gRPC::grpc++ AND NOT SYNOD_GRPC_PLUGIN AND NOT gRPC_DIR)
    find_package(PkgConfig QUIET)
    if(PKG_CONFIG_FOUND)
      pkg_check_modules(synod_grpc QUIET IMPORTED_TARGET GLOBAL grpc++ protobuf)
    endif()
  endif()
  set(synod_grpc_target PkgConfig::synod_grpc)
  if(NOT TARGET ${synod_grpc_target})
    set(synod_grpc_target gRPC::grpc++)
  endif()
  if(NOT TARGET ${synod_grpc_target})
    find_package(gRPC CONFIG QUIET)
  endif()
  if(TARGET ${synod_grpc_target})
    add_library(synod-found::grpc INTERFACE IMPORTED)
    target_link_libraries(synod-found::grpc INTERFACE ${synod_grpc_target} $<TARGET_NAME_IF_EXISTS:protobuf::libprotobuf>)
  else()
    list(APPEND SYNOD_MISSING_etcd "grpc++ (1.51 or newer)")
  endif()
endif()

# hiredis, only for synod::redis. Its CMake package has no target before 1.0.
if("redis" IN_LIST SYNOD_FIND_COMPONENTS AND NOT TARGET synod-found::hiredis)
  find_path(SYNOD_HIREDIS_INCLUDE_DIR hiredis/hiredis.h)
  find_library(SYNOD_HIREDIS_LIBRARY NAMES hiredis hiredisd)
  mark_as_advanced(SYNOD_HIREDIS_INCLUDE_DIR SYNOD_HIREDIS_LIBRARY)
  if(TARGET hiredis::hiredis)
    add_library(synod-found::hiredis INTERFACE IMPORTED)
    target_link_libraries(synod-found::hiredis INTERFACE hiredis::hiredis)
  elseif(SYNOD_HIREDIS_INCLUDE_DIR AND SYNOD_HIREDIS_LIBRARY)
    add_library(synod-found::hiredis INTERFACE IMPORTED)
    target_include_directories(synod-found::hiredis INTERFACE "${SYNOD_HIREDIS_INCLUDE_DIR}")
    target_link_libraries(synod-found::hiredis INTERFACE "${SYNOD_HIREDIS_LIBRARY}")
  else()
    list(APPEND SYNOD_MISSING_redis "hiredis (0.14 or newer)")
  endif()
endif()

# ZooKeeper's multithreaded C client, only for synod::zookeeper.
if("zookeeper" IN_LIST SYNOD_FIND_COMPONENTS AND NOT TARGET synod-found::zookeeper)
  find_path(SYNOD_ZOOKEEPER_INCLUDE_DIR NAMES zookeeper/zookeeper.h zookeeper.jute.h)
  find_library(SYNOD_ZOOKEEPER_LIBRARY NAMES zookeeper_mt zookeeper)
  mark_as_advanced(SYNOD_ZOOKEEPER_INCLUDE_DIR SYNOD_ZOOKEEPER_LIBRARY)
  if(SYNOD_ZOOKEEPER_INCLUDE_DIR AND SYNOD_ZOOKEEPER_LIBRARY)
    add_library(synod-found::zookeeper INTERFACE IMPORTED)
    target_include_directories(synod-found::zookeeper INTERFACE "${SYNOD_ZOOKEEPER_INCLUDE_DIR}")
    target_link_libraries(synod-found::zookeeper INTERFACE "${SYNOD_ZOOKEEPER_LIBRARY}")
  else()
    list(APPEND SYNOD_MISSING_zookeeper "ZooKeeper's C client (3.8 or newer)")
  endif()
endif()

# libcurl and nlohmann/json, only for synod::consul and synod::kubernetes.
if(SYNOD_FIND_COMPONENTS MATCHES "consul|kubernetes" AND NOT TARGET synod-found::http)
  if(NOT TARGET CURL::libcurl)
    find_package(CURL 7.80 QUIET)
  endif()
  if(NOT TARGET nlohmann_json::nlohmann_json)
    find_package(nlohmann_json 3.11 CONFIG QUIET)
  endif()
  set(synod_missing_http "")
  if(NOT TARGET CURL::libcurl)
    list(APPEND synod_missing_http "libcurl (7.80 or newer)")
  endif()
  if(NOT TARGET nlohmann_json::nlohmann_json)
    list(APPEND synod_missing_http "nlohmann/json (3.11 or newer)")
  endif()
  list(APPEND SYNOD_MISSING_consul ${synod_missing_http})
  list(APPEND SYNOD_MISSING_kubernetes ${synod_missing_http})
  if(NOT synod_missing_http)
    add_library(synod-found::http INTERFACE IMPORTED)
    target_link_libraries(synod-found::http INTERFACE CURL::libcurl nlohmann_json::nlohmann_json)
  endif()
endif()

foreach(component ranges rocksdb asio tls etcd redis zookeeper consul kubernetes)
  list(APPEND SYNOD_MISSING_${component} ${SYNOD_MISSING_boost})
endforeach()

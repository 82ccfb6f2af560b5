# Dependencies of the program synod-etcd.
# Out: synod-found::nghttp2, protobuf::libprotobuf, protobuf::protoc, absl::time, and SYNOD_MISSING_etcd_server
# (empty if it can be built).
set(SYNOD_BUILD_ETCD_SERVER AUTO CACHE STRING "Build synod-etcd with the programs: ON, OFF or AUTO (if found)")
if(NOT SYNOD_BUILD_ETCD_SERVER)
  set(SYNOD_MISSING_etcd_server "-DSYNOD_BUILD_ETCD_SERVER=ON")
  return()
endif()

find_path(SYNOD_NGHTTP2_INCLUDE_DIR nghttp2/nghttp2.h)
find_library(SYNOD_NGHTTP2_LIBRARY nghttp2)
mark_as_advanced(SYNOD_NGHTTP2_INCLUDE_DIR SYNOD_NGHTTP2_LIBRARY)
if(SYNOD_NGHTTP2_INCLUDE_DIR AND SYNOD_NGHTTP2_LIBRARY)
  synod_import_if_usable(nghttp2 nghttp2_version nghttp2/nghttp2.h
    "${SYNOD_NGHTTP2_INCLUDE_DIR}" "${SYNOD_NGHTTP2_LIBRARY}")
endif()

# Only protobuf's own package knows that it needs Abseil, from version 22 on. It is fatal without protoc.
find_program(SYNOD_PROTOC protoc)
mark_as_advanced(SYNOD_PROTOC)
if(SYNOD_PROTOC AND NOT TARGET protobuf::libprotobuf)
  find_package(Protobuf CONFIG QUIET)
endif()
if(NOT TARGET protobuf::libprotobuf)
  find_package(Protobuf MODULE QUIET)
endif()
if(NOT TARGET absl::time)
  find_package(absl CONFIG QUIET)
endif()

synod_list_missing(SYNOD_MISSING_etcd_server synod::asio synod::tls CLI11::CLI11 nlohmann_json::nlohmann_json
  synod-found::nghttp2 protobuf::libprotobuf protobuf::protoc absl::time)
if(SYNOD_MISSING_etcd_server AND NOT SYNOD_BUILD_ETCD_SERVER STREQUAL "AUTO")
  message(FATAL_ERROR "synod-etcd needs: ${SYNOD_MISSING_etcd_server}. On Debian: ./dev setup synod-etcd")
endif()

# The headers of each component, relative to the project's root: what is verified alone, installed and packaged.
# SYNOD_HEADERS, for synod::synod, has those that no component claims.
string(REGEX REPLACE "[][*?]" "?" SYNOD_GLOB_ROOT "${PROJECT_SOURCE_DIR}") # a glob would interpret these
file(GLOB_RECURSE SYNOD_HEADERS CONFIGURE_DEPENDS RELATIVE "${PROJECT_SOURCE_DIR}"
  "${SYNOD_GLOB_ROOT}/include/synod/[!.]*.[hi]pp" "${SYNOD_GLOB_ROOT}/include/synod/[!.]*.inc")
list(FILTER SYNOD_HEADERS INCLUDE REGEX "^include/")
if(NOT SYNOD_HEADERS)
  message(FATAL_ERROR "synod: found no headers in ${PROJECT_SOURCE_DIR}/include")
endif()

# Moves the headers whose path below synod/ begins with one of the patterns into SYNOD_<component>_HEADERS.
macro(synod_claim_headers component)
  string(JOIN "|" pattern ${ARGN})
  set(SYNOD_${component}_HEADERS ${SYNOD_HEADERS})
  list(FILTER SYNOD_${component}_HEADERS INCLUDE REGEX "^include/synod/(${pattern})")
  list(FILTER SYNOD_HEADERS EXCLUDE REGEX "^include/synod/(${pattern})")
endmacro()

synod_claim_headers(RANGES ring/view ring/batch_view service/pages_range_v3)
synod_claim_headers(ROCKSDB adapters/rocksdb/)
synod_claim_headers(TLS tls.hpp redis_tls.hpp adapters/openssl/)
synod_claim_headers(ETCD etcd.hpp adapters/etcd/)
synod_claim_headers(REDIS redis.hpp adapters/redis/)
synod_claim_headers(ZOOKEEPER zookeeper.hpp adapters/zookeeper/)
synod_claim_headers(CONSUL consul.hpp adapters/consul/)
synod_claim_headers(KUBERNETES kubernetes.hpp adapters/kubernetes/)
synod_claim_headers(HTTP adapters/http/)
list(APPEND SYNOD_CONSUL_HEADERS ${SYNOD_HTTP_HEADERS})
list(APPEND SYNOD_KUBERNETES_HEADERS ${SYNOD_HTTP_HEADERS})
synod_claim_headers(ASIO
  "(admin|backend|check_backend|client|service|sharded_client|sharded_service|[a-z]+_implementation).hpp"
  service/asio "adapters/(asio/|conformance/|detail/lock_engine/)" runtime/asio/ "detail/library/(client|node|plain_node|sharded).ipp")

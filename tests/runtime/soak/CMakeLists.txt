# Random operator actions and faults on real processes: ./dev soak. Built on demand.
if(TARGET synod::tls AND TARGET synod-library-sharded)
  add_executable(synod-soak-node EXCLUDE_FROM_ALL node.cpp)
  target_link_libraries(synod-soak-node PRIVATE synod::tls synod-library-node synod-library-sharded)
endif()

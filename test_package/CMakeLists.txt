# A project of its own that uses an installed synod: built by Conan's test and, by
# tests/packaging/consumers/run, against a plain CMake install.
cmake_minimum_required(VERSION 4.4)
project(synod_consumer LANGUAGES CXX)

option(CONSUMER_USES_ALGORITHMS "Use only the component `algorithms`" OFF)
if(CONSUMER_USES_ALGORITHMS)
  find_package(synod 0.3 CONFIG REQUIRED COMPONENTS algorithms)
  add_executable(consumer_algorithms algorithms.cpp)
  target_link_libraries(consumer_algorithms PRIVATE synod::algorithms)
  return()
endif()

option(CONSUMER_USES_RANGES "Also use the component `ranges`" OFF)
option(CONSUMER_USES_ROCKSDB "Also use the component `rocksdb`" OFF)
option(CONSUMER_USES_ASIO "Also use the component `asio`" OFF)
option(CONSUMER_USES_TLS "Also use the component `tls`" OFF)
option(CONSUMER_USES_ETCD "Also use the component `etcd`" OFF)
option(CONSUMER_USES_REDIS "Also use the component `redis`" OFF)
option(CONSUMER_USES_ZOOKEEPER "Also use the component `zookeeper`" OFF)
option(CONSUMER_USES_CONSUL "Also use the component `consul`" OFF)
option(CONSUMER_USES_KUBERNETES "Also use the component `kubernetes`" OFF)
option(CONSUMER_USES_COMPILED "Also use the component `compiled`" OFF)

set(components)
foreach(component IN ITEMS ranges rocksdb asio tls etcd redis zookeeper consul kubernetes compiled)
  string(TOUPPER ${component} name)
  if(CONSUMER_USES_${name})
    list(APPEND components ${component})
  endif()
endforeach()

find_package(synod 0.1 CONFIG REQUIRED COMPONENTS ${components})
foreach(component IN ITEMS ranges rocksdb asio tls etcd redis zookeeper consul kubernetes)
  if(component IN_LIST components)
    add_executable(consumer_${component} ${component}.cpp)
    target_link_libraries(consumer_${component} PRIVATE synod::${component})
  elseif(TARGET synod::${component})
    message(FATAL_ERROR "synod::${component} is here, and nobody asked for it")
  endif()
endforeach()

if(CONSUMER_USES_ASIO AND CMAKE_SYSTEM_NAME MATCHES "Linux|Darwin")
  add_executable(consumer_service service.cpp)
  target_link_libraries(consumer_service PRIVATE synod::asio)
elseif(CONSUMER_USES_ASIO) # services need Linux or macOS
  set_target_properties(consumer_asio PROPERTIES EXCLUDE_FROM_ALL ON)
endif()

if(CONSUMER_USES_COMPILED)
  target_link_libraries(consumer_service PRIVATE synod::compiled)
endif()

# Two units, so that whatever is not inline shows when linking.
add_executable(consumer main.cpp other.cpp)
target_link_libraries(consumer PRIVATE synod::synod)

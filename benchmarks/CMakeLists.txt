# One executable a topic, run by `./dev bench <topic>`.
find_package(benchmark REQUIRED)

file(GLOB ring_sources CONFIGURE_DEPENDS ring_*.cpp)
set(more_of_ring ${ring_sources})
foreach(topic ring placement evenness quorum analysis consensus check machine load_balancing)
  add_executable(synod-bench-${topic} ${topic}.cpp ${more_of_${topic}})
  target_link_libraries(synod-bench-${topic} PRIVATE synod::synod benchmark::benchmark_main)
  target_include_directories(synod-bench-${topic} PRIVATE "${PROJECT_SOURCE_DIR}")
endforeach()

target_compile_definitions(synod-bench-check PRIVATE
  SYNOD_TESTDATA="${PROJECT_SOURCE_DIR}/../shared/testdata")

# Balance and disruption of every placement, as CSV: no time is measured.
add_executable(synod-placement-quality placement_quality.cpp)
target_link_libraries(synod-placement-quality PRIVATE synod::synod)

# The ring's once more, in units compiled for AVX2: ours is `synod_avx2` there.
if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
  add_executable(synod-bench-ring-avx2 ring.cpp ring_text.cpp ring_build.cpp)
  target_link_libraries(synod-bench-ring-avx2 PRIVATE synod::synod benchmark::benchmark_main)
  target_include_directories(synod-bench-ring-avx2 PRIVATE "${PROJECT_SOURCE_DIR}")
  target_compile_options(synod-bench-ring-avx2 PRIVATE -mavx2)
  add_library(synod-bench-avx2-guard OBJECT avx2_guard.cpp)
  target_sources(synod-bench-ring-avx2 PRIVATE $<TARGET_OBJECTS:synod-bench-avx2-guard>)
endif()

# How even placements are: no times, CSV.
add_executable(synod-balance balance.cpp)
target_link_libraries(synod-balance PRIVATE synod::synod)
target_include_directories(synod-balance PRIVATE "${PROJECT_SOURCE_DIR}")

# What a sync costs: no Google Benchmark, since the disk's time is what is measured.
if(TARGET synod::rocksdb)
  add_executable(synod-bench-durable-log durable_log.cpp)
  target_link_libraries(synod-bench-durable-log PRIVATE synod::rocksdb)
endif()

# What a call of a service costs, beside a bare sync.
if(TARGET synod::asio)
  add_executable(synod-bench-service service.cpp)
  target_link_libraries(synod-bench-service PRIVATE synod-library-node)
  target_include_directories(synod-bench-service PRIVATE "${PROJECT_SOURCE_DIR}")
  add_executable(synod-bench-commands EXCLUDE_FROM_ALL commands.cpp)
  target_link_libraries(synod-bench-commands PRIVATE synod-library-node)
  target_include_directories(synod-bench-commands PRIVATE "${PROJECT_SOURCE_DIR}")
  add_executable(synod-bench-reads EXCLUDE_FROM_ALL reads.cpp)
  target_link_libraries(synod-bench-reads PRIVATE synod-library-node)
endif()
if(TARGET synod::asio AND TARGET synod::rocksdb)
  add_executable(synod-bench-disk EXCLUDE_FROM_ALL disk.cpp)
  target_link_libraries(synod-bench-disk PRIVATE synod-library-node synod::rocksdb)
  target_include_directories(synod-bench-disk PRIVATE "${PROJECT_SOURCE_DIR}")
endif()
if(TARGET synod::asio) # slow to compile, so only ./dev bench coordination builds it
  add_executable(synod-bench-coordination EXCLUDE_FROM_ALL coordination/main.cpp)
  target_link_libraries(synod-bench-coordination PRIVATE synod::compiled)
  target_include_directories(synod-bench-coordination PRIVATE "${PROJECT_SOURCE_DIR}")
endif()
if(TARGET synod::asio) # likewise, ./dev bench sharding
  add_executable(synod-bench-sharding EXCLUDE_FROM_ALL sharding/main.cpp)
  target_link_libraries(synod-bench-sharding PRIVATE synod::compiled)
  target_include_directories(synod-bench-sharding PRIVATE "${PROJECT_SOURCE_DIR}")
endif()
if(TARGET synod::asio) # likewise, ./dev bench overload
  add_executable(synod-bench-overload EXCLUDE_FROM_ALL overload/main.cpp)
  target_link_libraries(synod-bench-overload PRIVATE synod::compiled)
endif()
if(TARGET synod::asio) # how long a snapshot stalls the loop
  add_executable(synod-bench-snapshot snapshot.cpp)
  target_link_libraries(synod-bench-snapshot PRIVATE synod-library-node benchmark::benchmark_main)
  target_include_directories(synod-bench-snapshot PRIVATE "${PROJECT_SOURCE_DIR}")
endif()
if(TARGET synod::asio AND TARGET synod::tls) # what TLS takes of them
  add_executable(synod-bench-service-tls service_tls.cpp)
  target_link_libraries(synod-bench-service-tls PRIVATE synod::tls synod-library-node)
  target_include_directories(synod-bench-service-tls PRIVATE "${PROJECT_SOURCE_DIR}")
endif()

# What ./dev plots draws, and by what.
add_executable(synod-curves curves.cpp)
target_link_libraries(synod-curves PRIVATE synod::synod)
add_executable(synod-policy-curves policy_curves.cpp)
target_link_libraries(synod-policy-curves PRIVATE synod::synod)
target_include_directories(synod-policy-curves PRIVATE "${PROJECT_SOURCE_DIR}")
add_executable(synod-protocol-curves protocol_curves.cpp)
target_link_libraries(synod-protocol-curves PRIVATE synod::synod)
target_include_directories(synod-protocol-curves PRIVATE "${PROJECT_SOURCE_DIR}")
if(CLI11_FOUND)
  add_executable(synod-draw draw.cpp
    "${PROJECT_SOURCE_DIR}/apps/plot/plot.cpp"
    "${PROJECT_SOURCE_DIR}/apps/plot/scale.cpp"
    "${PROJECT_SOURCE_DIR}/apps/plot/svg.cpp"
    "${PROJECT_SOURCE_DIR}/apps/table/csv.cpp"
    "${PROJECT_SOURCE_DIR}/apps/text/escape.cpp"
    "${PROJECT_SOURCE_DIR}/apps/text/lines.cpp"
    "${PROJECT_SOURCE_DIR}/apps/text/width.cpp")
  target_link_libraries(synod-draw PRIVATE synod::synod CLI11::CLI11)
  target_compile_features(synod-draw PRIVATE cxx_std_20)
  target_include_directories(synod-draw PRIVATE "${PROJECT_SOURCE_DIR}")
endif()

if(TARGET synod::asio AND LINUX)
  add_subdirectory(cost)
endif()
if(LINUX)
  add_subdirectory(width)
endif()
add_subdirectory(peers)

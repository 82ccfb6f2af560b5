# The programs whose instructions `./dev bench cost` counts. Line tables tell the layers apart.
add_executable(synod-cost-algorithms EXCLUDE_FROM_ALL algorithms.cpp ../peers/our_core.cpp ../peers/our_logs.cpp)
target_link_libraries(synod-cost-algorithms PRIVATE synod::synod)
add_executable(synod-cost-writes EXCLUDE_FROM_ALL writes.cpp)
target_link_libraries(synod-cost-writes PRIVATE synod::asio)
foreach(program synod-cost-algorithms synod-cost-writes)
  target_include_directories(${program} PRIVATE "${PROJECT_SOURCE_DIR}")
  target_compile_options(${program} PRIVATE -g1)
endforeach()

# The programs of ./dev backends. They need servers that CI does not install.
foreach(system IN ITEMS zookeeper consul kubernetes)
  set(program synod-test-on-${system})
  add_executable(${program} EXCLUDE_FROM_ALL "${CMAKE_CURRENT_LIST_DIR}/${system}_test.cpp")
  target_link_libraries(${program} PRIVATE synod-test-main synod::${system} synod::tls)
  foreach(part IN LISTS parts_of_backends)
    target_link_libraries(${program} PRIVATE $<TARGET_NAME_IF_EXISTS:synod-library-${part}>)
  endforeach()
endforeach()

# cmake --install: headers, the CMake package (share/cmake/synod) and synod.pc (share/pkgconfig).
# All of it is free of architecture, except the compiled library.
include(CMakePackageConfigHelpers)
include(GNUInstallDirs)

set(synod_config_dir "${CMAKE_INSTALL_DATADIR}/cmake/synod")

# INCLUDES DESTINATION serves consumers older than CMake 3.23, who do not know file sets.
install(TARGETS synod EXPORT synod
  FILE_SET HEADERS DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}"
  INCLUDES DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}")
install(EXPORT synod NAMESPACE synod:: FILE synod-targets.cmake DESTINATION "${synod_config_dir}")

foreach(part algorithms ranges rocksdb asio tls etcd-client redis-client zookeeper-client consul-client kubernetes-client)
  if(TARGET synod-${part})
    get_target_property(component synod-${part} EXPORT_NAME)
    install(TARGETS synod-${part} EXPORT synod-${component}
      FILE_SET HEADERS DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}"
      INCLUDES DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}")
    install(EXPORT synod-${component} NAMESPACE synod:: FILE synod-${component}-targets.cmake
      DESTINATION "${synod_config_dir}")
  endif()
endforeach()

# An enclosing project builds the library if it links it, and may export the target that does.
if(SYNOD_WITH_COMPILED OR (TARGET synod-compiled AND NOT PROJECT_IS_TOP_LEVEL))
  set(if_built "")
  if(NOT SYNOD_WITH_COMPILED)
    set(if_built OPTIONAL)
  endif()
  install(TARGETS synod-compiled EXPORT synod-compiled ARCHIVE ${if_built})
  install(FILES "${SYNOD_LIBRARY_CHECK}" DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}/synod/base/detail" ${if_built})
  install(EXPORT synod-compiled NAMESPACE synod:: FILE synod-compiled-targets.cmake DESTINATION "${synod_config_dir}")
endif()

configure_package_config_file(cmake/synod-config.cmake.in
  "${PROJECT_BINARY_DIR}/synod-config.cmake" INSTALL_DESTINATION "${synod_config_dir}"
  PATH_VARS CMAKE_INSTALL_INCLUDEDIR)
write_basic_package_version_file("${PROJECT_BINARY_DIR}/synod-config-version.cmake"
  COMPATIBILITY AnyNewerVersion ARCH_INDEPENDENT) # see docs/compatibility.md
install(FILES
  "${PROJECT_BINARY_DIR}/synod-config.cmake"
  "${PROJECT_BINARY_DIR}/synod-config-version.cmake"
  cmake/synod-dependencies.cmake
  DESTINATION "${synod_config_dir}")

foreach(package IN ITEMS synod synod-algorithms) # Boost has no pkg-config file that the first could require
  configure_file(cmake/synod.pc.in "${PROJECT_BINARY_DIR}/${package}.pc" @ONLY)
  install(FILES "${PROJECT_BINARY_DIR}/${package}.pc" DESTINATION "${CMAKE_INSTALL_DATADIR}/pkgconfig")
endforeach()
install(FILES LICENSE DESTINATION "${CMAKE_INSTALL_DATADIR}/licenses/synod")

# synod-server-parts: what of the server needs no disk, shared by the server and by its tests.
if(NOT TARGET synod-server-parts)
  file(GLOB parts CONFIGURE_DEPENDS "${CMAKE_CURRENT_LIST_DIR}/*.cpp")
  list(FILTER parts EXCLUDE REGEX "/(main|make_service|data_directory)\\.cpp$")
  add_library(synod-server-parts STATIC ${parts})
  # As one unit: most of the time of each file goes into the headers that all of them include.
  set_target_properties(synod-server-parts PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
  target_link_libraries(synod-server-parts PUBLIC synod::asio synod::tls CLI11::CLI11 crypt)
  target_include_directories(synod-server-parts PUBLIC "${PROJECT_SOURCE_DIR}")
endif()

# Each <tool>.transcript is what a user may type and what the tool <tool> says to it.
add_executable(synod-transcripts transcripts.cpp)
target_compile_features(synod-transcripts PRIVATE cxx_std_20)
set_target_properties(synod-transcripts PROPERTIES SYNOD_OWN_CODE ON)

file(GLOB transcripts CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.transcript")
foreach(transcript IN LISTS transcripts)
  cmake_path(GET transcript STEM tool)
  if(TARGET ${tool})
    add_test(NAME tools.${tool} COMMAND synod-transcripts $<TARGET_FILE_DIR:${tool}> ${transcript})
    set_tests_properties(tools.${tool} PROPERTIES TIMEOUT 120)
  endif()
endforeach()

if(TARGET synod-log) # for tests/programs/processes/log_text_test.py
  add_executable(synod-empty-log empty_log.cpp)
  target_link_libraries(synod-empty-log PRIVATE synod::synod)
  get_target_property(folder synod-log RUNTIME_OUTPUT_DIRECTORY)
  set_target_properties(synod-empty-log PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${folder}" SYNOD_OWN_CODE ON)
endif()

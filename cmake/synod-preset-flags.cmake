# The part of the presets that depends on the compiler.
if((CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 12) OR
    (CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16))
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} is version ${CMAKE_CXX_COMPILER_VERSION}. "
    "Set CXX to g++ 12, clang 16 or newer.")
endif()

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  add_compile_options(--param=ggc-min-heapsize=1048576) # fewer garbage collections in the compiler
  if(CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 13)
    # These come from the optimizer and have different false positives in each release.
    foreach(warning array-bounds free-nonheap-object maybe-uninitialized restrict stringop-overflow stringop-overread)
      add_compile_options(-Wno-error=${warning})
    endforeach()
    add_compile_options(-Wno-error=cpp) # Debian's Abseil includes <ciso646>, which has a #warning
  endif()
endif()

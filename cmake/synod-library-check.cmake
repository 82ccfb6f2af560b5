# Code that is compiled with other settings than the library has other symbols or other object layouts. Such a
# translation unit is compiled header-only instead. This file writes the header that decides it.
#
# Included, it defines synod_write_settings_probe. As a script, it reads OBJECT, compiled from that probe, and
# writes HEADER.
set(synod_settings_prologue [[
#include <boost/version.hpp>
#include <cstddef>
#if defined(__has_feature)
#define SYNOD_DETAIL_HAS(feature) __has_feature(feature)
#else
#define SYNOD_DETAIL_HAS(feature) 0
#endif
]])

function(synod_write_settings_probe file)
  set(conditions
    SYNOD_PORTABLE # see base/detail/abi.hpp
    _LIBCPP_VERSION _GLIBCXX_DEBUG __cpp_exceptions __cpp_rtti
    BOOST_ASIO_DISABLE_EPOLL BOOST_ASIO_DISABLE_EVENTFD BOOST_ASIO_DISABLE_KQUEUE BOOST_ASIO_DISABLE_THREADS
    BOOST_ASIO_DYN_LINK BOOST_ASIO_ENABLE_BUFFER_DEBUGGING BOOST_ASIO_ENABLE_HANDLER_TRACKING
    BOOST_ASIO_HAS_IO_URING BOOST_ASIO_SEPARATE_COMPILATION BOOST_ASIO_USE_TS_EXECUTOR_AS_DEFAULT)
  list(TRANSFORM conditions REPLACE ".+" "\\0: defined(\\0)")
  foreach(isa IN ITEMS __AVX512F__ __AVX2__ __AVX__ __SSE4_2__)
    list(APPEND conditions "SYNOD_ISA_NAMESPACES and ${isa}: defined(SYNOD_ISA_NAMESPACES) && defined(${isa})")
  endforeach()
  list(APPEND conditions
    "_GLIBCXX_USE_CXX11_ABI=0: defined(_GLIBCXX_USE_CXX11_ABI) && !_GLIBCXX_USE_CXX11_ABI"
    "the address sanitizer: defined(__SANITIZE_ADDRESS__) || SYNOD_DETAIL_HAS(address_sanitizer)"
    "the thread sanitizer: defined(__SANITIZE_THREAD__) || SYNOD_DETAIL_HAS(thread_sanitizer)"
    "the memory sanitizer: SYNOD_DETAIL_HAS(memory_sanitizer)")
  list(TRANSFORM conditions REPLACE "(.+): (.+)"
    "#if \\2\nSETTING(\"with \\1: \\2\")\n#else\nSETTING(\"without \\1: !(\\2)\")\n#endif")
  list(JOIN conditions "\n" conditions)
  file(CONFIGURE OUTPUT "${file}" @ONLY CONTENT [[
@synod_settings_prologue@
#define SETTING(text) "\nsynod setting: " text "\n"
#define QUOTE(number) #number
#define VALUE_OF(macro) QUOTE(macro)
extern char const synod_settings[];
char const synod_settings[] = SETTING("with Boost " BOOST_LIB_VERSION ": BOOST_VERSION == " VALUE_OF(BOOST_VERSION))
@conditions@
;
]])
endfunction()

if(CMAKE_SCRIPT_MODE_FILE)
  file(STRINGS "${OBJECT}" settings REGEX "^synod setting: ")
  if(NOT settings)
    message(FATAL_ERROR "synod: cannot read the library's settings from ${OBJECT}")
  endif()
  list(TRANSFORM settings REPLACE "^synod setting: (.+): (.+)" "#elif !(\\2)
#pragma message(\"synod: compiling header-only, because the compiled library was built \\1\")")
  list(JOIN settings "\n" settings)
  file(WRITE "${HEADER}" "// Generated with the compiled library: whether this translation unit can use it.
${synod_settings_prologue}
#undef SYNOD_SEPARATE_COMPILATION // a project that used the implementation headers may still define it
#if 0
${settings}
#else
#define SYNOD_LINKS_LIBRARY
#endif
#undef SYNOD_DETAIL_HAS
")
endif()

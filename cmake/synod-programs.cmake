# Dependencies of the programs that the library does not have.
# Out: CLI11_FOUND, synod-found::crypt, synod-found::lua, and SYNOD_MISSING_server (empty if the server can be built).
find_package(CLI11 CONFIG QUIET)

# crypt_r, from CMAKE_PREFIX_PATH or the compiler's own search path. Adding /usr/include would break a
# compiler that has its own sysroot.
block()
  find_path(SYNOD_CRYPT_INCLUDE_DIR crypt.h NO_SYSTEM_ENVIRONMENT_PATH NO_CMAKE_SYSTEM_PATH)
  find_library(SYNOD_CRYPT_LIBRARY crypt NO_SYSTEM_ENVIRONMENT_PATH NO_CMAKE_SYSTEM_PATH)
  mark_as_advanced(SYNOD_CRYPT_INCLUDE_DIR SYNOD_CRYPT_LIBRARY)
  set(CMAKE_REQUIRED_LIBRARIES crypt)
  if(SYNOD_CRYPT_INCLUDE_DIR AND SYNOD_CRYPT_LIBRARY)
    set(CMAKE_REQUIRED_INCLUDES "${SYNOD_CRYPT_INCLUDE_DIR}")
    set(CMAKE_REQUIRED_LIBRARIES "${SYNOD_CRYPT_LIBRARY}")
  endif()
  include(CheckCXXSymbolExists)
  check_cxx_symbol_exists(crypt_r crypt.h SYNOD_HAS_CRYPT)
  if(SYNOD_HAS_CRYPT)
    add_library(synod-found::crypt INTERFACE IMPORTED)
    target_include_directories(synod-found::crypt INTERFACE ${CMAKE_REQUIRED_INCLUDES})
    target_link_libraries(synod-found::crypt INTERFACE ${CMAKE_REQUIRED_LIBRARIES})
  else()
    unset(SYNOD_HAS_CRYPT CACHE) # look again next time
  endif()
endblock()

# Exactly 5.1, the language of Redis scripts. A compiler with its own sysroot may be unable to use the
# system's copy, hence the check.
block()
  find_package(Lua 5.1 EXACT QUIET)
  if(Lua_FOUND)
    set(CMAKE_REQUIRED_INCLUDES ${LUA_INCLUDE_DIR})
    set(CMAKE_REQUIRED_LIBRARIES ${LUA_LIBRARY})
    check_cxx_symbol_exists(lua_cpcall lua.hpp SYNOD_HAS_LUA)
  endif()
  if(Lua_FOUND AND SYNOD_HAS_LUA)
    add_library(synod-found::lua INTERFACE IMPORTED)
    target_include_directories(synod-found::lua INTERFACE ${LUA_INCLUDE_DIR})
    target_link_libraries(synod-found::lua INTERFACE ${LUA_LIBRARY})
  else()
    unset(SYNOD_HAS_LUA CACHE)
  endif()
endblock()

set(SYNOD_MISSING_server "")
foreach(target synod::asio synod::tls CLI11::CLI11 synod-found::crypt synod-found::lua)
  if(NOT TARGET ${target})
    string(REGEX REPLACE "^(CLI11|synod-found)::" "" name ${target})
    list(APPEND SYNOD_MISSING_server ${name})
  endif()
endforeach()
list(TRANSFORM SYNOD_MISSING_server REPLACE "^lua$" "Lua 5.1")
list(JOIN SYNOD_MISSING_server ", " SYNOD_MISSING_server)

include("${CMAKE_CURRENT_LIST_DIR}/synod-etcd-server.cmake")

# A target that builds a program and links to it under a second name.
function(synod_program_alias name program)
  add_custom_target(${name} COMMAND "${CMAKE_COMMAND}" -E create_symlink $<TARGET_FILE:${program}> ${name} VERBATIM)
  add_dependencies(${name} ${program})
endfunction()

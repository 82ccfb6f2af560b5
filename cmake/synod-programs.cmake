# Dependencies of the programs that the library does not have.
# Out: CLI11_FOUND, synod-found::crypt, synod-found::lua, and SYNOD_MISSING_tools and SYNOD_MISSING_server (empty if
# those can be built).
find_package(CLI11 CONFIG QUIET)
if(NOT TARGET nlohmann_json::nlohmann_json)
  find_package(nlohmann_json 3.11 CONFIG QUIET)
endif()
include(CheckCXXSymbolExists)

# Defines synod-found::NAME if a program can use SYMBOL. A compiler with its own sysroot may be unable
# to use the system's copy of a library.
function(synod_import_if_usable name symbol header includes libraries)
  set(CMAKE_REQUIRED_INCLUDES ${includes})
  set(CMAKE_REQUIRED_LIBRARIES ${libraries})
  string(TOUPPER SYNOD_HAS_${name} usable)
  check_cxx_symbol_exists(${symbol} ${header} ${usable})
  if(${usable})
    add_library(synod-found::${name} INTERFACE IMPORTED)
    target_include_directories(synod-found::${name} INTERFACE ${includes})
    target_link_libraries(synod-found::${name} INTERFACE ${libraries})
  else()
    unset(${usable} CACHE) # look again next time
  endif()
endfunction()

# Sets OUT to the names of those targets that do not exist, for a message.
function(synod_list_missing out)
  set(missing "")
  foreach(target IN LISTS ARGN)
    if(NOT TARGET ${target})
      list(APPEND missing ${target})
    endif()
  endforeach()
  list(TRANSFORM missing REPLACE "^(CLI11|nlohmann_json|synod-found|protobuf)::" "")
  list(TRANSFORM missing REPLACE "^lua$" "Lua 5.1")
  list(JOIN missing ", " missing)
  set(${out} "${missing}" PARENT_SCOPE)
endfunction()

# crypt_r, from CMAKE_PREFIX_PATH or the compiler's own search path. Adding /usr/include would break a
# compiler that has its own sysroot.
find_path(SYNOD_CRYPT_INCLUDE_DIR crypt.h NO_SYSTEM_ENVIRONMENT_PATH NO_CMAKE_SYSTEM_PATH)
find_library(SYNOD_CRYPT_LIBRARY crypt NO_SYSTEM_ENVIRONMENT_PATH NO_CMAKE_SYSTEM_PATH)
mark_as_advanced(SYNOD_CRYPT_INCLUDE_DIR SYNOD_CRYPT_LIBRARY)
if(SYNOD_CRYPT_INCLUDE_DIR AND SYNOD_CRYPT_LIBRARY)
  synod_import_if_usable(crypt crypt_r crypt.h "${SYNOD_CRYPT_INCLUDE_DIR}" "${SYNOD_CRYPT_LIBRARY}")
else()
  synod_import_if_usable(crypt crypt_r crypt.h "" crypt)
endif()

block()
  set(LUA_MATH_LIBRARY m) # FindLua fails if libm is only in the compiler's own sysroot
  find_package(Lua 5.1 EXACT QUIET) # the language of Redis scripts
  if(Lua_FOUND)
    synod_import_if_usable(lua lua_cpcall lua.hpp "${LUA_INCLUDE_DIR}" "${LUA_LIBRARY};${CMAKE_DL_LIBS}")
  endif()
endblock()

synod_list_missing(SYNOD_MISSING_tools CLI11::CLI11 nlohmann_json::nlohmann_json)
synod_list_missing(SYNOD_MISSING_server
  synod::asio synod::tls CLI11::CLI11 nlohmann_json::nlohmann_json synod-found::crypt synod-found::lua)

include("${CMAKE_CURRENT_LIST_DIR}/synod-etcd-server.cmake")

# A target that builds a program and links to it under a second name.
function(synod_program_alias name program)
  add_custom_target(${name} COMMAND "${CMAKE_COMMAND}" -E create_symlink $<TARGET_FILE:${program}> ${name} VERBATIM)
  add_dependencies(${name} ${program})
endfunction()

# Chooses the libraries that are linked into the executable, and lists them for `streamld --version`.
# Include this file before searching for libraries.

if(STREAMLD_STATIC)
  set(Boost_USE_STATIC_LIBS ON)
  set(OPENSSL_USE_STATIC_LIBS ON)
  set(PKG_CONFIG_ARGN --static)
elseif(STREAMLD_PORTABLE)
  find_library(BOOST_JSON_ARCHIVE libboost_json.a)
  if(BOOST_JSON_ARCHIVE)
    set(Boost_USE_STATIC_LIBS ON)
  endif()
endif()

# An earlier configuration may have cached the other kind of library.
unset(pkgcfg_lib_re2_re2 CACHE)
unset(pkgcfg_lib_liburing_uring CACHE)

# Finds a library whose shared object has a different name in each release of a distribution.
macro(streamld_find_unstable_module)
  set(usual_suffixes ${CMAKE_FIND_LIBRARY_SUFFIXES})
  if(STREAMLD_PORTABLE)
    list(PREPEND CMAKE_FIND_LIBRARY_SUFFIXES .a)
  endif()
  pkg_check_modules(${ARGN})
  set(CMAKE_FIND_LIBRARY_SUFFIXES ${usual_suffixes})
endmacro()

# Defines streamld::app::bundled_libraries() in <target>.
function(streamld_list_bundled_libraries target)
  set(lines "")
  if(STREAMLD_STATIC)
    file(STRINGS "${CMAKE_SYSROOT}/bundled-libraries" lines)
    list(TRANSFORM lines REPLACE "^([^ ]+) [^ ]+ ([^ ]+) .*" "\\1 \\2")
  else()
    if(Boost_USE_STATIC_LIBS)
      list(APPEND lines "Boost ${Boost_VERSION}")
    endif()
    if(liburing_LINK_LIBRARIES MATCHES "liburing[.]a")
      list(APPEND lines "liburing ${liburing_VERSION}")
    endif()
    if(re2_LINK_LIBRARIES MATCHES "libre2[.]a")
      if(re2_VERSION STREQUAL "0.0.0") # Debian 12's pkg-config file has no version.
        execute_process(COMMAND dpkg-query --show "--showformat=\${Version}" libre2-dev OUTPUT_VARIABLE re2_VERSION)
      endif()
      list(APPEND lines "RE2 ${re2_VERSION}")
    endif()
  endif()
  list(TRANSFORM lines APPEND "\\n")
  list(JOIN lines "" text)
  set(source "${PROJECT_BINARY_DIR}/generated/streamld_bundled_libraries.cpp")
  file(
    CONFIGURE OUTPUT "${source}"
    CONTENT "namespace streamld::app {\nconst char* bundled_libraries() { return \"${text}\"; }\n}\n"
  )
  target_sources(${target} PRIVATE "${source}")
endfunction()

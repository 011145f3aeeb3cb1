# find_package(streamld): the store as a C++ library, in the target streamld::store.

if(CMAKE_VERSION VERSION_LESS 4.4)
  set(streamld_FOUND FALSE)
  set(streamld_NOT_FOUND_MESSAGE "streamld requires CMake 4.4 or later")
  return()
endif()

include(CMakeFindDependencyMacro)
find_dependency(Boost 1.81 CONFIG COMPONENTS json)
# The system's, which the whole program must share: two copies of SQLite in one process can damage a file.
find_dependency(SQLite3)
find_dependency(OpenSSL COMPONENTS Crypto)
find_dependency(Threads)
find_dependency(PkgConfig)
pkg_check_modules(libpq QUIET IMPORTED_TARGET libpq)
if(NOT libpq_FOUND)
  set(streamld_FOUND FALSE)
  set(streamld_NOT_FOUND_MESSAGE "pkg-config finds no libpq; on Debian it is in the package libpq-dev")
  return()
endif()

include("${CMAKE_CURRENT_LIST_DIR}/streamldTargets.cmake")

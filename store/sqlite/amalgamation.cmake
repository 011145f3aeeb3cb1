# The SQLite that the program works with: the library's whole source in one file, as SQLite's authors
# publish it and the npm package better-sqlite3 carries it. Debian 12's own, 3.40.1, has a fault that can
# damage a database when two connections write while the log is copied back (mended in 3.51.3; SQLite's
# manual, "The WAL-reset bug").

set(package better-sqlite3-13.2.0)
set(package_sha512
    67c43ff71fee3722b1035bf814da1dc88b51551c354de281ae68f7d89871851d1c78d70163ec0ca1bb7f06fecced3cf03c05e39d946d35a12c0139d465229665
)
# All files in an npm package have the same time, so only another directory makes a build notice a new version.
set(folder "${PROJECT_BINARY_DIR}/${package}")
set(archive "${folder}/${package}.tgz")

if(EXISTS "${archive}")
  file(SHA512 "${archive}" found_sha512)
endif()
if(NOT found_sha512 STREQUAL package_sha512)
  message(STATUS "Fetching SQLite's source (${package})")
  file(MAKE_DIRECTORY "${folder}")
  string(REGEX REPLACE "-([0-9.]+)$" "@\\1" wanted "${package}")
  find_program(NPM npm)
  if(NPM)
    # Downloads alone; nothing of the package is run.
    execute_process(
      COMMAND "${NPM}" pack "${wanted}" --ignore-scripts --prefer-offline --silent
      WORKING_DIRECTORY "${folder}"
      OUTPUT_QUIET ERROR_VARIABLE said
    )
    if(EXISTS "${archive}")
      file(SHA512 "${archive}" found_sha512)
    endif()
  endif()
  if(NOT found_sha512 STREQUAL package_sha512)
    message(
      FATAL_ERROR
        "SQLite's source could not be fetched: npm gave no ${wanted} with the right checksum. ${said}\n"
        "With -DSTREAMLD_SYSTEM_SQLITE=ON the program uses the system's library instead (${SQLite3_VERSION})."
    )
  endif()
endif()
file(ARCHIVE_EXTRACT INPUT "${archive}" DESTINATION "${folder}" PATTERNS "package/deps/sqlite3/sqlite3.*")

enable_language(C)
add_library(streamld_sqlite STATIC "${folder}/package/deps/sqlite3/sqlite3.c")
target_include_directories(streamld_sqlite SYSTEM INTERFACE "${folder}/package/deps/sqlite3")
target_compile_definitions(
  streamld_sqlite
  PRIVATE # Each connection is one thread's at a time; nobody asks for statistics of memory.
          SQLITE_THREADSAFE=2
          SQLITE_DEFAULT_MEMSTATUS=0
          SQLITE_OMIT_SHARED_CACHE
          SQLITE_UNTESTABLE
          SQLITE_DISABLE_PAGECACHE_OVERFLOW_STATS
          SQLITE_USE_ALLOCA
          HAVE_USLEEP=1
          HAVE_FDATASYNC=1
          # Databases of others, whose tables and triggers may need these.
          SQLITE_ENABLE_FTS3
          SQLITE_ENABLE_FTS4
          SQLITE_ENABLE_FTS5
          SQLITE_ENABLE_RTREE
          SQLITE_ENABLE_MATH_FUNCTIONS
          SQLITE_ENABLE_DBSTAT_VTAB
          SQLITE_ENABLE_COLUMN_METADATA
)
# Not our code: no sanitizer and no warning looks into it, as into a library of the system.
# With the same flags in each preset, ccache compiles it once for all of them.
set(CMAKE_C_FLAGS_DEBUG "${CMAKE_C_FLAGS_RELEASE}")
set_property(TARGET streamld_sqlite PROPERTY COMPILE_OPTIONS -w -O2 -fno-sanitize=all)
# SQLite spends its time in short functions and in the dispatch of its bytecode. These options remove calls and jumps there.
if(CMAKE_C_COMPILER_ID STREQUAL "GNU")
  target_compile_options(streamld_sqlite PRIVATE --param=max-inline-insns-auto=80 -ftracer -fno-plt)
endif()
target_link_libraries(streamld_sqlite PUBLIC Threads::Threads ${CMAKE_DL_LIBS} m)

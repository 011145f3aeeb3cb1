cmake_minimum_required(VERSION 4.4)
project(streamld VERSION 0.5.0 LANGUAGES CXX DESCRIPTION "Durable event gateway")

# A project that takes this one into its own build (FetchContent, add_subdirectory) gets the store alone.
option(STREAMLD_PROGRAM "Build the gateway, not only the store" ${PROJECT_IS_TOP_LEVEL})
option(STREAMLD_TESTS "Build the test programs" ${PROJECT_IS_TOP_LEVEL})
option(STREAMLD_WERROR "Treat warnings as errors" OFF)
option(STREAMLD_SYSTEM_SQLITE "Build the program with the system's SQLite" OFF)
option(STREAMLD_PORTABLE "Link libstdc++ statically, and Boost, RE2 and liburing if their archives are installed" OFF)
set(STREAMLD_UNITY_SIZE 1000 CACHE STRING "The most source files that a unity build compiles as one")
set(STREAMLD_EDITED_SOURCES "" CACHE STRING "Sources to compile outside their unity groups; ./dev maintains this list")
set(STREAMLD_SANITIZE "" CACHE STRING "Value for -fsanitize=, for example address,undefined")

# ---------------------------------------------------------------- compiler

# A cross compiler is exempt, because that of the release's arm64 executable can be one version behind.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16 AND NOT CMAKE_CROSSCOMPILING)
  message(FATAL_ERROR "streamld requires GCC 16 or later, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}. "
                      "If you have since installed a newer one, delete the build directory."
  )
endif()

if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "Debug or Release" FORCE)
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

# NDEBUG stays off on purpose: a violated invariant stops the program in every build.
set(CMAKE_CXX_FLAGS_RELEASE -O2)

# Most of a build's time goes into headers and templates, so the default is a unity build. CMake's own unity files
# contain absolute paths, which would keep clones from sharing ccache, so streamld_sources() writes them instead.
if(NOT DEFINED CMAKE_UNITY_BUILD)
  set(CMAKE_UNITY_BUILD ON)
endif()
set(is_grouped ${CMAKE_UNITY_BUILD})
set(CMAKE_UNITY_BUILD OFF)

# CCACHE_DEPEND: what is not in the cache yet is read once, not twice.
if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  find_program(CCACHE ccache)
  if(CCACHE)
    set(ccache_settings CCACHE_DEPEND=1)
    if(is_grouped)
      # The folder of the clone does not count, and precompiled headers are no obstacle.
      list(APPEND ccache_settings "CCACHE_BASEDIR=${PROJECT_SOURCE_DIR}" CCACHE_NOHASHDIR=1
           CCACHE_SLOPPINESS=pch_defines,time_macros
      )
    endif()
    set(CMAKE_CXX_COMPILER_LAUNCHER "${CMAKE_COMMAND}" -E env ${ccache_settings} "${CCACHE}")
    if(NOT CMAKE_C_COMPILER_LAUNCHER)
      set(CMAKE_C_COMPILER_LAUNCHER ${CMAKE_CXX_COMPILER_LAUNCHER})
    endif()
  endif()
endif()

# -Wconversion is left out: Asio's and Beast's templates report it at our call sites.
add_library(streamld_options INTERFACE)
target_compile_options(
  streamld_options
  INTERFACE -Wall
            -Wextra
            -Wpedantic
            -Wshadow
            -Wcast-qual
            -Woverloaded-virtual
            -Wextra-semi
            -Wformat=2
            # Designated initialisers leave members at their defaults on purpose.
            -Wno-missing-field-initializers
            # What an assertion prints begins at this folder: every clone makes the same program, and takes
            # what the compiler made for another one.
            -fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=
            $<$<BOOL:${STREAMLD_WERROR}>:-Werror>
)
if(is_grouped)
  # GCC takes each source of a group for a header, and reports what is unnamed in it, and what a
  # coroutine's frame is allocated with.
  target_compile_options(
    streamld_options INTERFACE "$<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage;-Wno-mismatched-new-delete>"
  )
  # Clang reports variables that shadow private names of other sources in the group.
  target_compile_options(streamld_options INTERFACE $<$<CXX_COMPILER_ID:Clang>:-Wno-shadow>)
  # ccache names the sources as they are seen from build/<preset>.
  target_compile_options(streamld_options INTERFACE -fmacro-prefix-map=../../=)
  # GCC collects no garbage below so many KiB: some percent less time, and the same code.
  target_compile_options(streamld_options INTERFACE $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=524288>)
endif()
# Checks indexes and iterators of the standard library in the builds that look for faults.
target_compile_definitions(streamld_options INTERFACE $<$<CONFIG:Debug>:_GLIBCXX_ASSERTIONS>)

if(STREAMLD_SANITIZE)
  add_compile_options(-fsanitize=${STREAMLD_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${STREAMLD_SANITIZE})
  # Relocating the sanitizers' tables would double the time that a program needs to start.
  add_link_options($<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-no-pie>)
  # With -Og, GCC takes much of the standard library for uninitialised.
  add_compile_options(-Wno-maybe-uninitialized)
  # ASan makes the same checks with calls as with inline code, and the calls compile faster.
  add_compile_options($<$<COMPILE_LANG_AND_ID:CXX,GNU>:--param=asan-instrumentation-with-call-threshold=0>)
  if(STREAMLD_SANITIZE MATCHES "thread" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    add_compile_options(-Wno-tsan)
  endif()
endif()

# ---------------------------------------------------------------- libraries

# Whoever links the store from another folder links these, too.
set(CMAKE_FIND_PACKAGE_TARGETS_GLOBAL ON)
include(gateway/package/bundled_libraries.cmake)

# the store's; store/package/streamldConfig.cmake finds the same for an installed one
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS json)
find_package(SQLite3 REQUIRED)
find_package(OpenSSL REQUIRED COMPONENTS Crypto)
find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
# pkg-config, since FindPostgreSQL also wants the headers of the server.
pkg_check_modules(libpq REQUIRED IMPORTED_TARGET GLOBAL libpq)

# the program's
if(STREAMLD_PROGRAM)
  find_package(ZLIB REQUIRED)
  find_package(OpenSSL REQUIRED COMPONENTS SSL)
  pkg_check_modules(libcurl REQUIRED IMPORTED_TARGET libcurl)
  pkg_check_modules(libnghttp2 REQUIRED IMPORTED_TARGET libnghttp2>=1.52)
  streamld_find_unstable_module(liburing REQUIRED IMPORTED_TARGET liburing)
  pkg_check_modules(libidn2 REQUIRED IMPORTED_TARGET libidn2)
  streamld_find_unstable_module(re2 REQUIRED re2)
  pkg_check_modules(pcre2 REQUIRED IMPORTED_TARGET libpcre2-32)
endif()

# streamld_take_edited(<variable> <list>) moves the sources of STREAMLD_EDITED_SOURCES from <list> to <variable>.
function(streamld_take_edited variable list)
  set(taken "")
  foreach(source IN LISTS ${list})
    string(REPLACE "${PROJECT_SOURCE_DIR}/" "" path "${source}")
    cmake_path(NORMAL_PATH path)
    if(path IN_LIST STREAMLD_EDITED_SOURCES)
      list(APPEND taken "${source}")
    endif()
  endforeach()
  list(REMOVE_ITEM ${list} ${taken})
  set(${list} ${${list}} PARENT_SCOPE)
  set(${variable} ${taken} PARENT_SCOPE)
endfunction()

# streamld_sources(<target> <optimization> <parent> <directory>...) adds the sources of directories in <parent> to
# <target>. A unity build compiles them as one file. A release build uses the given optimization level: -O2 for the
# path of an event, and lower levels, which compile faster, for the rest. -O2 for all sources would only lengthen the
# build, and link-time optimization gives no consistent gain. SQLite needs -O2, because it inserts more slowly with -O1.
function(streamld_sources target optimization parent)
  list(TRANSFORM ARGN REPLACE ".+" "${PROJECT_SOURCE_DIR}/${parent}/\\0/*.cpp" OUTPUT_VARIABLE patterns)
  file(GLOB sources CONFIGURE_DEPENDS RELATIVE "${PROJECT_SOURCE_DIR}" ${patterns})
  list(REMOVE_ITEM sources ${asio_source})
  if(is_grouped)
    streamld_take_edited(edited sources)
    set(rest ${sources})
    set(sources "")
    set(number "")
    while(rest)
      list(SUBLIST rest 0 ${STREAMLD_UNITY_SIZE} members)
      list(REMOVE_ITEM rest ${members})
      list(JOIN members ">\n#include <" lines)
      set(group "${PROJECT_BINARY_DIR}/groups/${parent}${optimization}${number}.cpp")
      file(CONFIGURE OUTPUT "${group}" CONTENT "#include <${lines}>\n")
      list(APPEND sources "${group}")
      list(LENGTH sources number)
      string(PREPEND number -)
    endwhile()
    list(APPEND sources ${edited})
  endif()
  set_source_files_properties(${sources} PROPERTIES COMPILE_OPTIONS $<$<CONFIG:Release>:${optimization}>)
  target_sources(${target} PRIVATE ${sources})
endfunction()

# Compiles the files of <folder> into <target>, as streamld::api::<table>(), declared in
# gateway/api/site/site.hpp.
function(streamld_files target table folder)
  set(script "${PROJECT_SOURCE_DIR}/gateway/api/site/embed_site.cmake")
  set(output "${PROJECT_BINARY_DIR}/generated/streamld_${table}.cpp")
  file(GLOB_RECURSE files CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/${folder}/*")
  add_custom_command(
    OUTPUT "${output}"
    COMMAND "${CMAKE_COMMAND}" "-DFILES=${files}" "-DFOLDER=${PROJECT_SOURCE_DIR}/${folder}"
            "-DTABLE=${table}" "-DOUTPUT=${output}" -P "${script}"
    DEPENDS ${files} "${script}"
    COMMENT "Embedding ${folder}"
    VERBATIM
  )
  # If <target> had the generated file, its other sources would wait for the libraries that it links.
  add_library(streamld_${table} OBJECT "${output}")
  target_include_directories(streamld_${table} PRIVATE "${PROJECT_SOURCE_DIR}/gateway")
  target_sources(${target} PRIVATE $<TARGET_OBJECTS:streamld_${table}>)
endfunction()

# ---------------------------------------------------------------- store

# SQLite takes longest to compile. Its target comes first, so that Ninja starts it first.
if(STREAMLD_SYSTEM_SQLITE)
  add_library(streamld_sqlite INTERFACE)
  target_link_libraries(streamld_sqlite INTERFACE SQLite3::SQLite3)
elseif(STREAMLD_PROGRAM)
  include(store/sqlite/amalgamation.cmake)
endif()

set(asio_source store/common/boost_asio_impl.cpp)
add_library(streamld_store STATIC ${asio_source})
add_library(streamld::store ALIAS streamld_store)
streamld_sources(streamld_store -O2 store . backend common sqlite sqlite/file sqlite/schema sqlite/append sqlite/read sqlite/watch sqlite/retention)
streamld_sources(streamld_store -O1 store postgres postgres/libpq postgres/append postgres/read postgres/watch postgres/retention)
streamld_sources(streamld_store -Os store open transfer sqlite/admin postgres/admin postgres/schema capture sqlite/capture postgres/capture)

file(GLOB_RECURSE sql_files CONFIGURE_DEPENDS store/sqlite/*.sql store/postgres/*.sql)
set(embed_sql "${PROJECT_SOURCE_DIR}/store/common/embed_sql.cmake")
set(sql_source "${PROJECT_BINARY_DIR}/generated/streamld_sql.cpp")
add_custom_command(
  OUTPUT "${sql_source}"
  COMMAND "${CMAKE_COMMAND}" "-DROOT=${PROJECT_SOURCE_DIR}/store" "-DFILES=${sql_files}" "-DOUTPUT=${sql_source}"
          -P "${embed_sql}"
  DEPENDS ${sql_files} "${embed_sql}"
  COMMENT "Embedding the SQL files"
  VERBATIM
)
target_sources(streamld_store PRIVATE "${sql_source}")

# engine: SQLite
target_include_directories(streamld_store SYSTEM PRIVATE ${SQLite3_INCLUDE_DIRS})
# Two copies of SQLite in one process can damage a file that both have open. So a program that uses the
# store as a library shares the system's, and only ours, which are alone, have one of their own.
set(has_own_sqlite $<BOOL:$<TARGET_PROPERTY:STREAMLD_OWN_SQLITE>>)
target_link_libraries(
  streamld_store
  INTERFACE $<BUILD_INTERFACE:$<IF:${has_own_sqlite},streamld_sqlite,SQLite3::SQLite3>>
            $<INSTALL_INTERFACE:SQLite3::SQLite3>
)

# engine: Postgres
target_link_libraries(streamld_store PRIVATE PkgConfig::libpq)

target_include_directories(streamld_store PUBLIC "$<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>")
target_compile_features(streamld_store PUBLIC cxx_std_23) # For programs of others that use it.
# Asio is compiled once, in store/common/boost_asio_impl.cpp; everybody above must know that. Each coroutine is a piece of its
# memory: glibc's aligned_alloc() does not take that from the thread's own cache, operator new does.
target_compile_definitions(
  streamld_store
  PUBLIC
    BOOST_ASIO_NO_DEPRECATED
    BOOST_ASIO_SEPARATE_COMPILATION
    BOOST_ASIO_DISABLE_STD_ALIGNED_ALLOC
    BOOST_ASIO_DISABLE_BOOST_ALIGN
    BOOST_ASIO_DISABLE_AWAITABLE_FRAME_RECYCLING
)
target_link_libraries(
  streamld_store
  PUBLIC Boost::headers Boost::json Threads::Threads
  PRIVATE OpenSSL::Crypto $<BUILD_INTERFACE:streamld_options>
)

if(PROJECT_IS_TOP_LEVEL)
  include(store/package/install.cmake)
endif()
if(NOT STREAMLD_PROGRAM)
  return()
endif()

# ---------------------------------------------------------------- gateway

add_library(streamld_gateway STATIC)
streamld_sources(streamld_gateway -O2 gateway base metrics net net/http2 encoding hub hub/common hub/views hub/reads hub/live hub/stream hub/pattern delivery buckets)
streamld_sources(streamld_gateway -O2 gateway/net websocket)
streamld_sources(streamld_gateway -O2 gateway/api . http services exchange publish read http_reads websocket status resources)
streamld_sources(streamld_gateway -O1 gateway api/streams api/rules api/durable auth mirror schemas schemas/checker)
streamld_sources(streamld_gateway -Og gateway config server retention http_client cli cli/common cli/client cli/doctor cli/store)
if(STREAMLD_SANITIZE)
  # Sanitizers need minutes to instrument the functions that have gnu::flatten, so it becomes an attribute without effect.
  target_compile_definitions(streamld_gateway PRIVATE flatten=unused)
endif()
streamld_list_bundled_libraries(streamld_gateway)
streamld_files(streamld_gateway document_files gateway/api/site/documents)
# What web/build.mjs has made. Without npm there is nothing, and the table is empty.
streamld_files(streamld_gateway site_files web/dist)
target_include_directories(streamld_gateway SYSTEM PRIVATE ${re2_INCLUDE_DIRS})
# Not as an imported target, whose flags may name an older standard of C++.
target_link_libraries(streamld_gateway PRIVATE ${re2_LINK_LIBRARIES} PkgConfig::pcre2)
target_include_directories(streamld_gateway PUBLIC "${PROJECT_SOURCE_DIR}/gateway")
target_compile_definitions(streamld_gateway PRIVATE STREAMLD_VERSION="${PROJECT_VERSION}")
target_link_libraries(
  streamld_gateway
  PUBLIC streamld_store
  PRIVATE PkgConfig::liburing PkgConfig::libidn2 OpenSSL::SSL ZLIB::ZLIB PkgConfig::libcurl PkgConfig::libnghttp2
          streamld_options
)

# ---------------------------------------------------------------- program

# The linker keeps the first copy of an inline function, so the objects are listed with the optimized ones first.
add_executable(streamld $<TARGET_OBJECTS:streamld_store> $<TARGET_OBJECTS:streamld_gateway> gateway/main.cpp)
if(NOT STREAMLD_SANITIZE)
  target_sources(streamld PRIVATE gateway/allocator.cpp)
endif()
target_compile_definitions(streamld PRIVATE $<$<BOOL:${STREAMLD_STATIC}>:STREAMLD_STATIC>)
target_link_libraries(streamld PRIVATE streamld_gateway streamld_options)
target_link_options(streamld PRIVATE LINKER:-z,relro,-z,now)
if(STREAMLD_PORTABLE AND NOT STREAMLD_STATIC)
  # The compiler's runtime is newer than that of the distributions on which the program runs. After -static-pie, these
  # options would make GCC link the shared C library, and the program would crash at its start.
  target_link_options(streamld PRIVATE -static-libstdc++ -static-libgcc)
endif()
set_target_properties(streamld PROPERTIES STREAMLD_OWN_SQLITE ON)
install(TARGETS streamld COMPONENT program)
if(PROJECT_IS_TOP_LEVEL)
  include(gateway/package/debian/package.cmake)
endif()

# ---------------------------------------------------------------- tests

if(STREAMLD_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()

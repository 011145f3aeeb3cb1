# The test programs and suites. A test's name is the path of its file, with dots. support/register.cmake registers the
# tests with ctest, and a suite that needs programs of its own has a suite.cmake.
#
# A source with cases must hold a suite named after its path: tests/unit/hub/cursor.cpp has
# hub_cursor, tests/contract/publish.cpp has contract_publish. A filter that matches nothing
# is a failure, so a misnamed suite cannot be skipped silently.

set(timeout_factor 1)
if(STREAMLD_SANITIZE)
  set(timeout_factor 4)
endif()
math(EXPR unit_timeout "180 * ${timeout_factor}")
math(EXPR contract_timeout "300 * ${timeout_factor}")

# The server's port is not known before it runs, but the file that will name it is.
set(postgres_file "${CMAKE_BINARY_DIR}/postgres/url")
set(clean_environment "${CMAKE_CURRENT_SOURCE_DIR}/support/clean_environment.sh")
set(test_environment
    "UBSAN_OPTIONS=print_stacktrace=1"
    "TSAN_OPTIONS=suppressions=${CMAKE_CURRENT_SOURCE_DIR}/support/tsan_suppressions.txt"
    "STREAMLD_SANITIZE=${STREAMLD_SANITIZE}"
    "STREAMLD_TEST_FIXTURES=${CMAKE_CURRENT_SOURCE_DIR}/fixtures"
    "STREAMLD_TEST_POSTGRES_FILE=${postgres_file}"
)

# ---------------------------------------------------------------- the Postgres server of the run

set(postgres_server "${CMAKE_CURRENT_SOURCE_DIR}/support/postgres_server.sh")
foreach(step IN ITEMS start stop)
  add_test(NAME postgres.${step} COMMAND "${clean_environment}" "${postgres_server}" ${step} "${postgres_file}")
  set_tests_properties(postgres.${step} PROPERTIES LABELS tool:postgres TIMEOUT 120 SKIP_RETURN_CODE 77)
endforeach()
set_tests_properties(postgres.start PROPERTIES FIXTURES_SETUP postgres)
set_tests_properties(postgres.stop PROPERTIES FIXTURES_CLEANUP postgres)

include(support/register.cmake)

# ---------------------------------------------------------------- shared parts

set(Boost_USE_STATIC_LIBS OFF)
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS unit_test_framework)

add_library(streamld_test_main OBJECT support/boost_test_main.cpp)
target_link_libraries(streamld_test_main PUBLIC Boost::unit_test_framework PRIVATE streamld_options)
target_compile_definitions(streamld_test_main PUBLIC BOOST_TEST_DYN_LINK)

# Fixtures that need only the store; those of the gateway lie in support/gateway/.
add_library(streamld_test_support INTERFACE)
target_include_directories(streamld_test_support INTERFACE "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(streamld_test_support INTERFACE streamld_store Boost::unit_test_framework)

# The tests' own clients of Postgres know nothing of the store.
if(NOT TARGET PkgConfig::libpq)
  find_package(PkgConfig REQUIRED)
  pkg_check_modules(libpq REQUIRED IMPORTED_TARGET libpq)
endif()
target_link_libraries(streamld_test_support INTERFACE PkgConfig::libpq)

file(GLOB support_sources CONFIGURE_DEPENDS "support/*.cpp")
list(REMOVE_ITEM support_sources "${CMAKE_CURRENT_SOURCE_DIR}/support/boost_test_main.cpp")
file(GLOB gateway_support_sources CONFIGURE_DEPENDS "support/gateway/*.cpp")

# Where the libraries are grouped, so are the tests. They are not optimised, and share their support and one
# precompiled header.
include(support/groups.cmake)
if(is_grouped)
  add_library(streamld_test_shared OBJECT ${support_sources})
  set(support_sources "")
  target_compile_options(streamld_test_shared PUBLIC -O0)
  target_compile_definitions(streamld_test_shared PUBLIC BOOST_TEST_DYN_LINK)
  target_link_libraries(streamld_test_shared PRIVATE streamld_test_support streamld_options)
  target_precompile_headers(
    streamld_test_shared
    PRIVATE <utility> <filesystem> <fstream> <random> <thread>
            <boost/asio/co_spawn.hpp> <boost/asio/io_context.hpp> <boost/asio/ip/tcp.hpp>
            <boost/asio/steady_timer.hpp> <boost/asio/use_awaitable.hpp> <boost/json/value.hpp>
            <boost/test/unit_test.hpp> <boost/test/data/test_case.hpp>
  )
endif()

# ---------------------------------------------------------------- Boost.Test programs

# streamld_boost_tests(<program> <folder> <suite prefix> <timeout> <default engine>...)
function(streamld_boost_tests program folder prefix timeout)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS "${folder}/*.cpp")
  add_executable(${program} ${support_sources})
  streamld_test_sources(${program} ${sources})
  target_compile_definitions(${program} PRIVATE BOOST_TEST_DYN_LINK)
  set_target_properties(${program} PROPERTIES STREAMLD_OWN_SQLITE ON)
  target_link_libraries(${program} PRIVATE streamld_test_main streamld_test_support streamld_options)
  if(is_grouped)
    target_link_libraries(${program} PRIVATE streamld_test_shared)
    target_precompile_headers(${program} REUSE_FROM streamld_test_shared)
  endif()

  # Tests and groups are made of what the sources say.
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${sources})
  foreach(source IN LISTS sources)
    file(STRINGS "${source}" cases REGEX "BOOST_[A-Z_]*TEST_(SUITE|CASE)" LIMIT_COUNT 1)
    if(NOT cases)
      continue()
    endif()
    file(RELATIVE_PATH path "${CMAKE_CURRENT_SOURCE_DIR}/${folder}" "${source}")
    string(REGEX REPLACE "\\.cpp$" "" path "${path}")
    string(REPLACE "/" "_" suite "${prefix}${path}")
    streamld_boost_test(${program} "${folder}/${path}" ${suite} ${timeout} ${ARGN})
  endforeach()
endfunction()

streamld_boost_tests(unit_tests unit "" ${unit_timeout} sqlite)
target_sources(unit_tests PRIVATE ${gateway_support_sources})
target_link_libraries(unit_tests PRIVATE streamld_gateway)
streamld_boost_tests(contract_tests contract "contract_" ${contract_timeout} sqlite postgres)

# Sanitizers replace glibc's allocator, so they exclude the cases that measure it. This program has the files with such
# cases, so that CI need not compile all unit tests a second time.
if(NOT STREAMLD_SANITIZE)
  add_executable(
    allocator_tests unit/base/heap_bytes.cpp unit/encoding/frame.cpp unit/server/memory_watch.cpp support/temp_dir.cpp
  )
  target_compile_options(allocator_tests PRIVATE -O0)
  set_target_properties(allocator_tests PROPERTIES STREAMLD_OWN_SQLITE ON)
  target_link_libraries(allocator_tests PRIVATE streamld_test_main streamld_test_support streamld_gateway streamld_options)
  streamld_test(
    allocator COMMAND $<TARGET_FILE:allocator_tests> --catch_system_errors=no
    TARGETS allocator_tests BUILDS release TIMEOUT ${unit_timeout}
  )
endif()

# ---------------------------------------------------------------- examples

file(GLOB examples CONFIGURE_DEPENDS "examples/*.cpp")
foreach(source IN LISTS examples)
  get_filename_component(name "${source}" NAME_WE)
  add_executable(${name}_example "${source}")
  target_link_libraries(${name}_example PRIVATE streamld_store streamld_options)
  # Each run starts in an empty folder of its own.
  streamld_test(
    example.${name}
    COMMAND sh -c "dir=$(mktemp -d) && trap 'rm -rf \"$dir\"' EXIT && cd \"$dir\" && \"$0\""
            $<TARGET_FILE:${name}_example>
    TARGETS ${name}_example BUILDS asan TIMEOUT ${unit_timeout}
  )
endforeach()

# ---------------------------------------------------------------- tests driven by Node

find_program(NODE NAMES node nodejs)
if(NOT NODE)
  message(WARNING "Node is missing: the tests that it drives will fail (./dev setup installs it)")
  set(NODE node)
endif()

set(STREAMLD_TESTED_PROGRAM $<TARGET_FILE:streamld> CACHE STRING "The executable that the Node tests run")

# See support/test_clock.mjs. The library runs before a sanitizer is ready, so it must not use one.
add_library(test_clock MODULE support/preloaded/test_clock.cpp)
target_link_libraries(test_clock PRIVATE streamld_options ${CMAKE_DL_LIBS})
target_compile_options(test_clock PRIVATE -fno-sanitize=all)
target_link_options(test_clock PRIVATE -fno-sanitize=all)

streamld_node_tests(integration)
streamld_node_tests(integration/*)
# Only the integration tests can use HTTP/2 instead of HTTP/1.1.
foreach(directory IN ITEMS client browser proxies examples packages wire soak failover)
  streamld_node_tests(${directory} ENVIRONMENT STREAMLD_TEST_HTTP=1)
endforeach()

# Built and preloaded by `./dev test --stall` only.
add_library(stall_points MODULE EXCLUDE_FROM_ALL support/preloaded/stall_points.cpp)
target_link_libraries(stall_points PRIVATE streamld_options ${CMAKE_DL_LIBS})

# ---------------------------------------------------------------- suites with programs of their own

file(GLOB suites CONFIGURE_DEPENDS "*/suite.cmake")
foreach(suite IN LISTS suites)
  include("${suite}")
endforeach()

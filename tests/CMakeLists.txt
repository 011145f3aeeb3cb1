# Test programs and their registration with ctest.
#
#   unit.<folder>.<file>   one ctest test per source file, by suite name
#   allocator              the unit tests that measure glibc's allocator
#   contract.<file>        the same, over every storage engine
#   example.<file>         programs that use the store as a library
#   integration.<file>     the real program, driven by Node
#   integration.postgres.<file>  the same on Postgres
#   client.<file>          web/client against the real program, in Node
#   browser.<file>         the dashboard and the client in Chromium
#   proxies.<file>         through the proxies of the manual and of docker/
#   examples.<file>        the examples that people copy, run
#   packages.<file>        what others install, used from outside this folder
#   postgres.start, .stop  the Postgres server of the run: fixtures, which ctest adds where needed
#   <folder>.<name>        what that folder's suite.cmake registers (README.md)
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
set(test_environment
    "UBSAN_OPTIONS=print_stacktrace=1"
    "TSAN_OPTIONS=suppressions=${CMAKE_CURRENT_SOURCE_DIR}/support/tsan_suppressions.txt"
    "STREAMLD_TEST_FIXTURES=${CMAKE_CURRENT_SOURCE_DIR}/fixtures"
    "STREAMLD_TEST_POSTGRES_FILE=${postgres_file}"
)

# ---------------------------------------------------------------- the Postgres server of the run

set(postgres_server "${CMAKE_CURRENT_SOURCE_DIR}/support/postgres_server.sh")
foreach(step IN ITEMS start stop)
  add_test(NAME postgres.${step} COMMAND "${postgres_server}" ${step} "${postgres_file}")
  set_tests_properties(postgres.${step} PROPERTIES LABELS needs:postgres TIMEOUT 120 SKIP_RETURN_CODE 77)
endforeach()
set_tests_properties(postgres.start PROPERTIES FIXTURES_SETUP postgres)
set_tests_properties(postgres.stop PROPERTIES FIXTURES_CLEANUP postgres)

# Put before the command of a test that is nothing without Postgres: it is skipped then.
set(with_postgres "${postgres_server}" with)

function(streamld_needs_postgres name)
  set_tests_properties(${name} PROPERTIES FIXTURES_REQUIRED postgres SKIP_RETURN_CODE 77)
endfunction()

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

# streamld_boost_tests(<program> <folder> <suite prefix> <timeout> <library>...)
function(streamld_boost_tests program folder prefix timeout)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS "${folder}/*.cpp")
  if(NOT sources)
    return()
  endif()

  add_executable(${program} ${support_sources})
  streamld_test_sources(${program} ${sources})
  target_compile_definitions(${program} PRIVATE BOOST_TEST_DYN_LINK)
  set_target_properties(${program} PROPERTIES STREAMLD_OWN_SQLITE ON)
  target_link_libraries(
    ${program} PRIVATE streamld_test_main streamld_test_support streamld_options ${ARGN}
  )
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
    string(REPLACE "/" "." name "${folder}/${path}")
    # The contract is tried on Postgres only where there is one; a source that asks for a server
    # itself is nothing without it.
    file(STRINGS "${source}" asks REGEX "\"support/postgres_server\\.hpp\"" LIMIT_COUNT 1)
    set(wrapper "")
    if(asks)
      set(wrapper ${with_postgres})
    endif()
    add_test(
      NAME ${name}
      COMMAND ${wrapper} $<TARGET_FILE:${program}> --run_test=${suite} --log_level=test_suite
              --catch_system_errors=no
    )
    set_tests_properties(
      ${name} PROPERTIES LABELS ${folder} TIMEOUT ${timeout} ENVIRONMENT "${test_environment}"
    )
    if(asks)
      set_tests_properties(${name} PROPERTIES POSTGRES_ONLY ON)
    endif()
    if(asks OR (folder STREQUAL "contract" AND NOT path MATCHES "^sqlite_"))
      streamld_needs_postgres(${name})
    endif()
  endforeach()
endfunction()

streamld_boost_tests(unit_tests unit "" ${unit_timeout} streamld_gateway)
if(TARGET unit_tests)
  target_sources(unit_tests PRIVATE ${gateway_support_sources})
endif()
streamld_boost_tests(contract_tests contract "contract_" ${contract_timeout})

# Sanitizers replace glibc's allocator, so they exclude the cases that measure it. This program has the files with such
# cases, so that CI need not compile all unit tests a second time.
if(NOT STREAMLD_SANITIZE)
  add_executable(
    allocator_tests unit/base/heap_bytes.cpp unit/encoding/frame.cpp unit/server/memory_watch.cpp support/temp_dir.cpp
  )
  target_compile_options(allocator_tests PRIVATE -O0)
  set_target_properties(allocator_tests PROPERTIES STREAMLD_OWN_SQLITE ON)
  target_link_libraries(allocator_tests PRIVATE streamld_test_main streamld_test_support streamld_gateway streamld_options)
  add_test(NAME allocator COMMAND allocator_tests --catch_system_errors=no)
  set_tests_properties(allocator PROPERTIES TIMEOUT ${unit_timeout} ENVIRONMENT "${test_environment}")
endif()

# ---------------------------------------------------------------- examples

file(GLOB examples CONFIGURE_DEPENDS "examples/*.cpp")
foreach(source IN LISTS examples)
  get_filename_component(name "${source}" NAME_WE)
  add_executable(${name}_example "${source}")
  target_link_libraries(${name}_example PRIVATE streamld_store streamld_options)
  # Each run starts in an empty folder of its own.
  add_test(
    NAME example.${name}
    COMMAND sh -c "dir=$(mktemp -d) && trap 'rm -rf \"$dir\"' EXIT && cd \"$dir\" && \"$0\""
            $<TARGET_FILE:${name}_example>
  )
  set_tests_properties(
    example.${name} PROPERTIES LABELS example TIMEOUT ${unit_timeout} ENVIRONMENT "${test_environment}"
  )
endforeach()

# ---------------------------------------------------------------- tests driven by Node

find_program(NODE NAMES node nodejs)
if(NOT NODE)
  message(WARNING "Node is missing: the tests that it drives will fail (./dev setup installs it)")
  set(NODE node)
endif()

set(STREAMLD_TESTED_PROGRAM $<TARGET_FILE:streamld> CACHE STRING "The executable that the Node tests run")

# streamld_node_test(<name> <label> <source> <sqlite|postgres> [VARIABLE=value...])
function(streamld_node_test name label source engine)
  set(wrapper "")
  if(engine STREQUAL "postgres")
    set(wrapper ${with_postgres})
  endif()
  add_test(
    NAME ${name}
    COMMAND ${wrapper} "${NODE}" --test-reporter=spec "${source}"
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}"
  )
  set(environment
      "${test_environment}" "STREAMLD_BIN=${STREAMLD_TESTED_PROGRAM}"
      "STREAMLD_SANITIZE=${STREAMLD_SANITIZE}" "STREAMLD_TEST_STORE=${engine}" ${ARGN}
  )
  set_tests_properties(
    ${name} PROPERTIES LABELS ${label} TIMEOUT 900 ENVIRONMENT "${environment}" NODE_SOURCE "${source}"
  )
  if(NOT label STREQUAL "packages")
    # Node would parse these certificates at every start, and the tests contact only their own servers.
    set_tests_properties(${name} PROPERTIES ENVIRONMENT_MODIFICATION NODE_EXTRA_CA_CERTS=unset:)
  endif()
  if(engine STREQUAL "postgres")
    streamld_needs_postgres(${name})
    set_tests_properties(${name} PROPERTIES POSTGRES_ONLY ON)
  endif()
  if(source MATCHES "\\.serial\\.test\\.mjs$")
    set_tests_properties(${name} PROPERTIES RUN_SERIAL TRUE)
  endif()
endfunction()

# Under sanitizers, the integration tests for both engines use HTTP/2, and so do these tests for one engine.
# The release build runs all of them over HTTP/1.1.
set(http2_single_engine
    access_ends access_streams connection_limit http2_clients limit_answers links logs site tickets tls
)

# streamld_node_tests(<folder> <engine>...): each *.test.mjs of the folder, on each engine. The
# first line of a file that is about one engine says so: "// engine: sqlite".
function(streamld_node_tests folder)
  file(GLOB sources CONFIGURE_DEPENDS "${folder}/*.test.mjs")
  foreach(source IN LISTS sources)
    get_filename_component(name "${source}" NAME)
    string(REGEX REPLACE "(\\.serial)?\\.test\\.mjs$" "" name "${name}")
    set(engines ${ARGN})
    file(STRINGS "${source}" mark REGEX "^// engine: " LIMIT_COUNT 1)
    if(mark)
      string(REGEX REPLACE "^// engine: ([a-z]+).*" "\\1" engines "${mark}")
    endif()
    if(NOT folder STREQUAL "integration")
      set(http STREAMLD_TEST_HTTP=1)
    elseif(STREAMLD_SANITIZE AND (NOT mark OR name IN_LIST http2_single_engine))
      set(http STREAMLD_TEST_HTTP_DEFAULT=2)
    else()
      set(http STREAMLD_TEST_HTTP_DEFAULT=1)
    endif()
    foreach(engine IN LISTS engines)
      if(engine STREQUAL "postgres")
        string(REGEX REPLACE "^postgres_" "" name "${name}")
        streamld_node_test(${folder}.postgres.${name} ${folder} "${source}" postgres ${http})
      else()
        streamld_node_test(${folder}.${name} ${folder} "${source}" ${engine} ${http})
      endif()
    endforeach()
  endforeach()
endfunction()

if(TARGET streamld)
  if(STREAMLD_SANITIZE)
    # The contract suites and the files about Postgres take sanitizers through that engine.
    streamld_node_tests(integration sqlite)
  else()
    streamld_node_tests(integration sqlite postgres)
  endif()
  streamld_node_tests(client sqlite)
  streamld_node_tests(browser sqlite)
  streamld_node_tests(proxies sqlite)
  streamld_node_tests(examples sqlite)
  streamld_node_tests(packages sqlite)
endif()

# Built and preloaded by `./dev test --stall` only.
add_library(stall_points MODULE EXCLUDE_FROM_ALL support/preloaded/stall_points.cpp)
target_link_libraries(stall_points PRIVATE streamld_options ${CMAKE_DL_LIBS})

# ---------------------------------------------------------------- suites with a long form

file(GLOB suites CONFIGURE_DEPENDS "*/suite.cmake")
foreach(suite IN LISTS suites)
  include("${suite}")
endforeach()

include(support/labels.cmake)

# ---------------------------------------------------------------- what runs beside what

# The presets give ctest 27 slots, and a test takes four. Six tests therefore work at a time, which keeps two cores
# busy, and tests that wait fill the remaining slots. Long tests start first. The names below omit the engine.
set(only_waiting
    integration.access_ends integration.access_streams integration.deadlines integration.health
    integration.jwt_grants integration.jwt_key_urls integration.mirror_hanging_store integration.vanished_peers
    proxies.containers proxies.idle
)
set(mostly_waiting
    client.credentials examples.answer examples.migrated_tables integration.capture_repair integration.tenant_isolation
    integration.capture_tables integration.cursor_verdicts integration.ended_streams integration.failures
    integration.file_reload integration.internals integration.jwt integration.limits integration.listener
    integration.logs integration.long_poll integration.operations integration.pgbouncer integration.earlier_releases
    integration.restart integration.retention integration.retention_strain integration.sse_forms
    integration.sse_waits integration.start integration.tickets proxies.doctor proxies.doctor_paths
    proxies.outage proxies.reconnect python.asyncio python.sync soak.short wire.http2_limits
)
set(long_running
    bench.instructions examples.pages integration.format_1 integration.migration integration.recovery integration.replica
)
get_directory_property(all_tests TESTS)
foreach(test IN LISTS all_tests)
  string(REPLACE ".postgres." "." name "${test}")
  if(name IN_LIST only_waiting)
    set_tests_properties(${test} PROPERTIES PROCESSORS 1 COST 300)
  elseif(name IN_LIST mostly_waiting)
    set_tests_properties(${test} PROPERTIES PROCESSORS 2 COST 100)
  elseif(name IN_LIST long_running OR name MATCHES "^(browser|packages|proxies)[.]")
    set_tests_properties(${test} PROPERTIES PROCESSORS 4 COST 200)
  else()
    set_tests_properties(${test} PROPERTIES PROCESSORS 4)
  endif()
endforeach()

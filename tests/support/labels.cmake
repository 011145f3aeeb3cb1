# Labels every registered test for `./dev test` (dev_commands.sh). tests/README.md describes the selections.
#
#   quick          part of the quick suite
#   ci             run by `./dev test --all` in this build
#   builds:TARGET  a target that the test runs
#   needs:NAME     a tool that the test uses; setup_tools in ./dev installs it

# Each entry is NAME=REGEX. A Node test needs the tool if its name or a line of its source matches.
set(tool_patterns
    "chromium=support/browser[.]mjs"
    "debian=^packages[.]debian$"
    "example=[.]multi_tenant$"
    "faketime=libfaketime"
    "fastapi=^examples[.]python$"
    "flask=^proxies[.]htmx$"
    "git=^(packages|proxies)[.]"
    "gunicorn=^examples[.]python$"
    "iproute=\"(ss|ip)\"|^packages[.]"
    "jq=^examples[.]"
    "nghttp=\"nghttp\""
    "orms=[Dd]jango|alembic"
    "pgbouncer=support/pgbouncer[.]mjs"
    "postgres18=STREAMLD_TEST_POSTGRES_18"
    "prometheus=promtool"
    "proxies=^(proxies|soak)[.]|^examples[.]live_chart$"
    "python=support/python_client[.]mjs|python_readers[.]mjs"
    "rails=[.]capture_recipes$"
    "repack=pg_repack"
    "schemas=json-schema-test-suite"
    "strace=underStrace"
    "traefik=Traefik|needsProxy"
    "valgrind=^bench[.]"
)

# The targets that the tests of each kind run. The default is the program.
set(targets_allocator allocator_tests)
set(targets_bench streamld lockstep)
set(targets_contract contract_tests)
set(targets_crashes streamld crash_points real_timers)
set(targets_fuzz streamld_fuzz)
set(targets_simulation streamld_simulation)
set(targets_unit unit_tests)

# These tests start the program hundreds of times, which is slow under sanitizers.
set(release_only
    integration.daily_commands integration.format_1 integration.incomplete_commands integration.maintenance
    integration.read_completeness integration.transfer
)

# The quick suite omits these slow tests, which few changes affect.
set(not_quick
    client.compatible_types client.readme integration.descriptions integration.durable_conformance integration.format_1
    integration.limits integration.read_completeness integration.shapes
)

# streamld_tools_of(<variable> <test> <source>)
function(streamld_tools_of variable test source)
  set(tools npm)
  foreach(entry IN LISTS tool_patterns)
    string(REGEX MATCH "^([a-z0-9]+)=(.*)" entry "${entry}")
    set(tool ${CMAKE_MATCH_1})
    set(pattern "${CMAKE_MATCH_2}")
    file(STRINGS "${source}" line REGEX "${pattern}" LIMIT_COUNT 1)
    if(line OR test MATCHES "${pattern}")
      list(APPEND tools ${tool})
    endif()
  endforeach()
  set(${variable} ${tools} PARENT_SCOPE)
endfunction()

# streamld_ci_builds_of(<variable> <test> <source>): `sanitizers`, `release`, or both.
function(streamld_ci_builds_of variable test source)
  if(test MATCHES "^integration[.]")
    file(STRINGS "${source}" has_one_engine REGEX "^// engine: " LIMIT_COUNT 1)
  endif()
  if(has_one_engine)
    file(STRINGS "${source}" is_scaled REGEX "scaled[(]|isSlow|STREAMLD_SANITIZE" LIMIT_COUNT 1)
  endif()
  if(is_scaled OR test MATCHES "^simulation[.]")
    set(builds sanitizers release) # The test does less under sanitizers.
  elseif(test MATCHES "^integration[.]postgres[.]" OR test IN_LIST release_only)
    set(builds release)
  elseif(test MATCHES "^(contract|example|fuzz|integration|unit|wire)[.]")
    set(builds sanitizers)
  else()
    set(builds release)
  endif()
  set(${variable} ${builds} PARENT_SCOPE)
endfunction()

function(streamld_label test)
  string(REGEX MATCH "^[a-z]+" kind ${test})
  get_test_property(${test} NODE_SOURCE source)

  set(targets streamld)
  if(kind STREQUAL "example")
    string(REGEX REPLACE "^example[.](.*)" "\\1_example" targets ${test})
  elseif(targets_${kind})
    set(targets ${targets_${kind}})
  endif()
  list(TRANSFORM targets PREPEND builds: OUTPUT_VARIABLE labels)

  set(tools "")
  if(source)
    streamld_tools_of(tools ${test} "${source}")
  endif()
  get_test_property(${test} POSTGRES_ONLY is_postgres_only)
  if(kind MATCHES "^(client|contract|integration|python|unit|wire)$" AND NOT is_postgres_only AND NOT "chromium" IN_LIST tools
     AND NOT test IN_LIST not_quick
  )
    list(APPEND labels quick)
  endif()
  list(TRANSFORM tools PREPEND needs:)

  streamld_ci_builds_of(builds ${test} "${source}")
  if((STREAMLD_SANITIZE AND "sanitizers" IN_LIST builds) OR (NOT STREAMLD_SANITIZE AND "release" IN_LIST builds))
    list(APPEND labels ci)
  endif()
  set_property(TEST ${test} APPEND PROPERTY LABELS ${labels} ${tools})
endfunction()

get_directory_property(labeled_tests TESTS)
list(FILTER labeled_tests EXCLUDE REGEX "^postgres[.]")
foreach(test IN LISTS labeled_tests)
  streamld_label(${test})
endforeach()

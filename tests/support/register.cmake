# Registers tests with ctest, according to the declarations at the top of their files (CONTRIBUTING.md).
# `./dev test` (dev_commands.sh) selects, installs and builds by these labels:
#
#   SUITE          the first part of the test's name
#   build:NAME     a value of `builds`
#   extended:NAME  replaces build:asan or build:release if only `./dev extended` runs the test in that build
#   tool:NAME      a value of `tools`
#   target:NAME    a CMake target that the test runs

set(valid_engines sqlite postgres)
set(valid_builds quick broad release asan tsan)
set(valid_extended sqlite postgres asan)
set(valid_load idle light normal long alone)
set(valid_http2 yes)

# ./dev gives ctest 19 slots for every two cores, and a normal test takes four. Four tests therefore work at a time, which
# keeps two cores busy, and tests that wait fill the remaining slots. Tests with a higher cost start first.
set(scheduling_idle PROCESSORS 1 COST 300)
set(scheduling_light PROCESSORS 3 COST 100)
set(scheduling_normal PROCESSORS 4)
set(scheduling_long PROCESSORS 4 COST 200)
set(scheduling_alone PROCESSORS 4 RUN_SERIAL TRUE)

# streamld_read_declarations(<source>) sets a variable for each line such as `// tools: jq git`.
function(streamld_read_declarations source)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${source}")
  # The singular forms are matched so that they cause an error instead of being ignored.
  file(STRINGS "${source}" lines ENCODING UTF-8 REGEX "^// *(engines?|builds?|extended|tools?|load|http2):[A-Za-z0-9_, -]+$")
  foreach(line IN LISTS lines)
    string(REGEX MATCHALL "[A-Za-z0-9_-]+" values "${line}")
    list(POP_FRONT values key)
    # ./dev checks the names of tools, because it installs them.
    if(NOT DEFINED valid_${key} AND NOT key STREQUAL "tools")
      message(FATAL_ERROR "${source}: `${key}` is not one of engines, builds, extended, tools, load and http2.")
    endif()
    foreach(value IN LISTS values)
      if(DEFINED valid_${key} AND NOT value IN_LIST valid_${key})
        list(JOIN valid_${key} ", " choices)
        message(FATAL_ERROR "${source}: `${value}` is not valid for `${key}`. The values are: ${choices}.")
      endif()
    endforeach()
    set(${key} ${values} PARENT_SCOPE)
  endforeach()
endfunction()

# streamld_test(<name> COMMAND <word>... TARGETS <target>... BUILDS <build>... TIMEOUT <seconds>
#               [ENGINES <engine>...] [EXTENDED <build>...] [TOOLS <tool>...] [LOAD <load>]
#               [ENVIRONMENT <NAME=value>...])
# A script runs the command, so name a target's program as $<TARGET_FILE:target>.
function(streamld_test name)
  cmake_parse_arguments(PARSE_ARGV 1 test "" "LOAD;TIMEOUT" "COMMAND;TARGETS;BUILDS;ENGINES;EXTENDED;TOOLS;ENVIRONMENT")
  if(test_ENGINES STREQUAL "postgres")
    list(PREPEND test_COMMAND "${postgres_server}" with) # This skips the test if there is no server.
    list(REMOVE_ITEM test_BUILDS quick broad)
  elseif("quick" IN_LIST test_BUILDS)
    list(APPEND test_BUILDS broad)
  endif()
  if(NOT test_LOAD)
    set(test_LOAD normal)
  endif()
  string(REGEX MATCH "^[a-z]+" labels ${name})
  list(TRANSFORM test_BUILDS PREPEND build:)
  foreach(build IN LISTS test_EXTENDED)
    list(TRANSFORM test_BUILDS REPLACE "^build:${build}$" "extended:${build}")
  endforeach()
  list(TRANSFORM test_TOOLS PREPEND tool:)
  list(TRANSFORM test_TARGETS PREPEND target:)
  list(APPEND labels ${test_BUILDS} ${test_TOOLS} ${test_TARGETS})
  list(PREPEND test_ENVIRONMENT ${test_environment})

  add_test(NAME ${name} COMMAND "${clean_environment}" ${test_COMMAND})
  set_tests_properties(
    ${name} PROPERTIES LABELS "${labels}" TIMEOUT ${test_TIMEOUT} ENVIRONMENT "${test_ENVIRONMENT}" ${scheduling_${test_LOAD}}
  )
  if("postgres" IN_LIST test_ENGINES)
    set_tests_properties(${name} PROPERTIES FIXTURES_REQUIRED postgres SKIP_RETURN_CODE 77)
  endif()
endfunction()

# streamld_boost_test(<program> <path> <suite> <timeout> <default engine>...) registers one source of a program.
function(streamld_boost_test program path suite timeout)
  set(engines ${ARGN})
  set(builds quick asan tsan)
  streamld_read_declarations("${CMAKE_CURRENT_SOURCE_DIR}/${path}.cpp")
  string(REPLACE "/" "." name "${path}")
  streamld_test(
    ${name}
    COMMAND $<TARGET_FILE:${program}> --run_test=${suite} --log_level=test_suite --catch_system_errors=no
    TARGETS ${program} TIMEOUT ${timeout} ENGINES ${engines} BUILDS ${builds} TOOLS ${tools} LOAD ${load}
  )
endfunction()

# streamld_node_test(<path> [<argument of streamld_test>...]) registers a file once for each of its engines.
function(streamld_node_test path)
  set(source "${CMAKE_CURRENT_SOURCE_DIR}/${path}")
  streamld_read_declarations("${source}")
  if(NOT engines OR NOT builds MATCHES "asan|release")
    message(FATAL_ERROR "${source} must declare its engines, and builds that include asan or release:\n"
                       "  // engines: sqlite postgres\n  // builds: broad asan"
    )
  endif()
  set(has_both_engines OFF)
  if("sqlite" IN_LIST engines AND "postgres" IN_LIST engines)
    set(has_both_engines ON)
  endif()
  set(http 1)
  if(STREAMLD_SANITIZE AND (has_both_engines OR http2))
    set(http 2)
  endif()

  foreach(engine IN LISTS engines)
    string(REGEX REPLACE "[.]test[.]mjs$" "" name "${path}")
    set(engine_builds ${builds})
    if(engine STREQUAL "postgres")
      string(APPEND name .postgres)
      # Under sanitizers, the contract suite and the files for Postgres alone cover that engine.
      if(has_both_engines)
        set(engine_builds release)
      endif()
    endif()
    set(extended_builds "")
    if(engine IN_LIST extended)
      set(extended_builds asan release)
    elseif("asan" IN_LIST extended)
      set(extended_builds asan)
    endif()
    string(REPLACE "/" "." name "${name}")
    streamld_test(
      ${name}
      # `./dev test --case` sets STREAMLD_CASE.
      COMMAND sh -c [[exec "$0" --test-reporter=spec ${STREAMLD_CASE:+"--test-name-pattern=$STREAMLD_CASE"} "$1"]] "${NODE}" "${source}"
      TARGETS streamld test_clock TIMEOUT 900 ENGINES ${engine} BUILDS ${engine_builds} EXTENDED ${extended_builds}
      TOOLS npm ${tools} LOAD ${load}
      ENVIRONMENT STREAMLD_TEST_STORE=${engine} STREAMLD_TEST_HTTP_DEFAULT=${http} "STREAMLD_BIN=${STREAMLD_TESTED_PROGRAM}"
      "STREAMLD_TEST_CLOCK=$<TARGET_FILE:test_clock>" ${ARGN}
    )
    # Node would parse the extra certificates at every start, and the tests contact only their own servers.
    set_tests_properties(
      ${name} PROPERTIES WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}" ENVIRONMENT_MODIFICATION NODE_EXTRA_CA_CERTS=unset:
    )
  endforeach()
endfunction()

# streamld_node_tests(<directory> [<argument of streamld_test>...]) registers each *.test.mjs of the directory.
function(streamld_node_tests directory)
  file(GLOB paths CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" "${directory}/*.test.mjs")
  foreach(path IN LISTS paths)
    streamld_node_test("${path}" ${ARGN})
  endforeach()
endfunction()

# The tests of web/python. Every file runs once with each client.

# Debian's interpreter has Debian's httpx, even if another interpreter comes first in PATH.
find_program(SYSTEM_PYTHON python3 HINTS /usr/bin)
foreach(client IN ITEMS sync asyncio)
  add_test(NAME python.${client} COMMAND "${SYSTEM_PYTHON}" -B -m unittest discover -v -s "${CMAKE_CURRENT_LIST_DIR}")
  set(environment "${test_environment}" "STREAMLD_BIN=${STREAMLD_TESTED_PROGRAM}" "STREAMLD_TEST_CLIENT=${client}"
                  "PYTHONPATH=${PROJECT_SOURCE_DIR}/web/python"
  )
  set_tests_properties(
    python.${client} PROPERTIES LABELS "python;needs:python" TIMEOUT ${contract_timeout} ENVIRONMENT "${environment}"
  )
endforeach()

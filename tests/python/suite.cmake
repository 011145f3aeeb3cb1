# The tests of web/python. Every file runs once with each client.

# Debian's interpreter has Debian's httpx, even if another interpreter comes first in PATH.
find_program(SYSTEM_PYTHON python3 HINTS /usr/bin)
set(suite_of_sync quick)
set(suite_of_asyncio broad)
set(extended_of_asyncio release)
foreach(client IN ITEMS sync asyncio)
  streamld_test(
    python.${client}
    COMMAND "${SYSTEM_PYTHON}" -B -m unittest discover -v -s "${CMAKE_CURRENT_LIST_DIR}"
    TARGETS streamld BUILDS ${suite_of_${client}} release EXTENDED ${extended_of_${client}} TOOLS python LOAD light TIMEOUT 900
    ENVIRONMENT "STREAMLD_BIN=${STREAMLD_TESTED_PROGRAM}" STREAMLD_TEST_CLIENT=${client} "PYTHONPATH=${PROJECT_SOURCE_DIR}/web/python"
  )
endforeach()

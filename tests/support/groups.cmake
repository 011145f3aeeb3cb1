# Compiles test sources together, since most of their time goes into Asio's and Boost.Test's templates.
#
# Each source stands in a namespace of its own, so it may name its fixtures as it likes. What it includes
# is read ahead of that namespace. A source that adds to a namespace of others cannot stand in one, and
# stays alone.

set(test_group_size 30)

# streamld_test_group(<variable> <source>...): writes the group, and sets the variable to its file.
function(streamld_test_group variable)
  set(includes "")
  set(bodies "")
  foreach(source IN LISTS ARGN)
    file(STRINGS "${source}" lines REGEX "^#include ")
    list(APPEND includes ${lines})
    file(RELATIVE_PATH path "${CMAKE_CURRENT_SOURCE_DIR}" "${source}")
    string(MAKE_C_IDENTIFIER "${path}" name)
    string(APPEND bodies "namespace ${name} {\n#include <${path}>\n}\n")
  endforeach()
  list(REMOVE_DUPLICATES includes)
  list(JOIN includes "\n" includes)
  set(group "${CMAKE_CURRENT_BINARY_DIR}/groups/${path}")
  file(CONFIGURE OUTPUT "${group}" CONTENT "${includes}\n${bodies}" @ONLY)
  set(${variable} "${group}" PARENT_SCOPE)
endfunction()

# streamld_test_sources(<target> <source>...)
function(streamld_test_sources target)
  set(rest "")
  foreach(source IN LISTS ARGN)
    file(STRINGS "${source}" adds REGEX "^(namespace [a-z_:]+ [{]|BOOST_TEST_DONT_PRINT_LOG_VALUE)")
    if(is_grouped AND NOT adds)
      list(APPEND rest "${source}")
    else()
      target_sources(${target} PRIVATE "${source}")
    endif()
  endforeach()
  while(rest)
    list(SUBLIST rest 0 ${test_group_size} members)
    list(REMOVE_ITEM rest ${members})
    streamld_take_edited(edited members)
    target_sources(${target} PRIVATE ${edited})
    if(members)
      streamld_test_group(group ${members})
      target_sources(${target} PRIVATE "${group}")
    endif()
  endwhile()
endfunction()

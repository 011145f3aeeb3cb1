# The short form of the crashes, on the program as it is shipped: a sanitizer bears no preloaded library.

if(TARGET streamld AND CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT STREAMLD_SANITIZE)
  foreach(library IN ITEMS crash_points real_timers)
    add_library(${library} MODULE "${CMAKE_CURRENT_LIST_DIR}/${library}.cpp")
    target_link_libraries(${library} PRIVATE streamld_options)
  endforeach()

  streamld_node_tests(crashes sqlite postgres)
  get_directory_property(crash_tests TESTS)
  list(FILTER crash_tests INCLUDE REGEX "^crashes[.]")
  set_property(TEST ${crash_tests} APPEND PROPERTY ENVIRONMENT "CRASH_LIBRARY=$<TARGET_FILE:crash_points>")
  set_property(TEST crashes.clock APPEND PROPERTY ENVIRONMENT "TIMERS_LIBRARY=$<TARGET_FILE:real_timers>")
endif()

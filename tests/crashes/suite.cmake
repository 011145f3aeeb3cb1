# The short form of the crashes, on the program as it is shipped: a sanitizer bears no preloaded library.

if(TARGET streamld AND CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT STREAMLD_SANITIZE)
  add_library(crash_points MODULE "${CMAKE_CURRENT_LIST_DIR}/crash_points.cpp")
  target_link_libraries(crash_points PRIVATE streamld_options)

  streamld_node_tests(crashes sqlite postgres)
  get_directory_property(crash_tests TESTS)
  list(FILTER crash_tests INCLUDE REGEX "^crashes[.]")
  set_property(TEST ${crash_tests} APPEND PROPERTY ENVIRONMENT "CRASH_LIBRARY=$<TARGET_FILE:crash_points>")
endif()

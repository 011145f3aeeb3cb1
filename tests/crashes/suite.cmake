# The short form of the crashes, on the program as it is shipped: a sanitizer bears no preloaded library.

if(TARGET streamld AND CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT STREAMLD_SANITIZE)
  foreach(library IN ITEMS crash_points real_timers)
    add_library(${library} MODULE "${CMAKE_CURRENT_LIST_DIR}/${library}.cpp")
    target_link_libraries(${library} PRIVATE streamld_options)
  endforeach()

  streamld_node_tests(
    crashes
    TARGETS crash_points real_timers
    ENVIRONMENT STREAMLD_TEST_HTTP=1 "CRASH_LIBRARY=$<TARGET_FILE:crash_points>" "TIMERS_LIBRARY=$<TARGET_FILE:real_timers>"
  )
endif()

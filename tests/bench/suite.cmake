# The load generator, which only `./dev bench` builds. It uses none of the gateway's code.
file(GLOB bench_sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_LIST_DIR}/*.cpp")
find_library(LIBURING uring)
add_executable(streamld_bench EXCLUDE_FROM_ALL ${bench_sources})
target_include_directories(streamld_bench PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(
  streamld_bench PRIVATE streamld_options streamld_sqlite PkgConfig::libpq OpenSSL::SSL nghttp2
                         $<$<BOOL:${LIBURING}>:${LIBURING}>
)

# The slow disk of the workload publish-slow-sync.
add_library(slow_sync MODULE EXCLUDE_FROM_ALL "${CMAKE_CURRENT_LIST_DIR}/preloaded/slow_sync.cpp")
target_link_libraries(slow_sync PRIVATE streamld_options)
add_dependencies(streamld_bench slow_sync)

# The instruction counter. Its recorded counts are valid only for the default release build.
include(CheckIncludeFileCXX)
check_include_file_cxx(valgrind/callgrind.h STREAMLD_HAS_CALLGRIND)
add_library(lockstep MODULE "${CMAKE_CURRENT_LIST_DIR}/instructions/lockstep.cpp")
target_link_libraries(lockstep PRIVATE streamld_options ${CMAKE_DL_LIBS})
if(NOT STREAMLD_HAS_CALLGRIND)
  set_target_properties(lockstep PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND is_grouped AND STREAMLD_UNITY_SIZE EQUAL 1000
   AND NOT (STREAMLD_SANITIZE OR STREAMLD_STATIC OR STREAMLD_SYSTEM_SQLITE OR STREAMLD_EDITED_SOURCES MATCHES "(^|;)(gateway|store)/")
)
  streamld_node_test(bench/instructions.test.mjs TARGETS lockstep ENVIRONMENT "LOCKSTEP_LIBRARY=$<TARGET_FILE:lockstep>")
endif()

streamld_node_test(bench/costs.test.mjs)

# The load generator, which only `./dev bench` builds. It uses none of the gateway's code.
file(GLOB bench_sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_LIST_DIR}/*.cpp")
find_library(LIBURING uring)
add_executable(streamld_bench EXCLUDE_FROM_ALL ${bench_sources})
target_include_directories(streamld_bench PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(
  streamld_bench PRIVATE streamld_options streamld_sqlite PkgConfig::libpq OpenSSL::SSL nghttp2
                         $<$<BOOL:${LIBURING}>:${LIBURING}>
)

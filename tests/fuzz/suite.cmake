# streamld_fuzz: under ASan the short form, a test for each target; in the preset `fuzz` the long form.
if(NOT STREAMLD_SANITIZE MATCHES "address" AND NOT STREAMLD_LIBFUZZER)
  return()
endif()

file(READ fuzz/plan.json fuzz_plan)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS fuzz/plan.json)
file(GLOB fuzz_targets CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_LIST_DIR}/corpus" fuzz/corpus/*.txt)
list(TRANSFORM fuzz_targets REPLACE "[.]txt$" "")

file(GLOB fuzz_sources CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" fuzz/targets/*.cpp)
list(APPEND fuzz_sources fuzz/corpus.cpp fuzz/second_parser.cpp fuzz/local_gateway.cpp support/temp_dir.cpp
     support/gateway/signed_token.cpp fuzz/http2_script.cpp fuzz/http2_responses.cpp
)

add_executable(streamld_fuzz)
set_target_properties(streamld_fuzz PROPERTIES STREAMLD_OWN_SQLITE ON)
target_include_directories(streamld_fuzz PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(streamld_fuzz PRIVATE streamld_gateway streamld_options OpenSSL::Crypto PkgConfig::libnghttp2)

# streamld_fuzz_group(<name> <compiler's options> <source>...): as one translation unit.
function(streamld_fuzz_group name options)
  set(group "${CMAKE_CURRENT_BINARY_DIR}/fuzz_groups/${name}.cpp")
  list(JOIN ARGN ">\n#include <" lines)
  file(CONFIGURE OUTPUT "${group}" CONTENT "#include <${lines}>\n")
  set_source_files_properties("${group}" PROPERTIES COMPILE_OPTIONS "${options}")
  target_sources(streamld_fuzz PRIVATE "${group}")
endfunction()

if(STREAMLD_LIBFUZZER)
  include(fuzz/guided.cmake)
  return()
endif()

streamld_fuzz_group(seeded "" ${fuzz_sources} fuzz/mutator.cpp fuzz/seeded_main.cpp)
foreach(target IN LISTS fuzz_targets)
  string(JSON mutations GET "${fuzz_plan}" ${target} short)
  streamld_test(
    fuzz.${target}
    COMMAND $<TARGET_FILE:streamld_fuzz> ${target} "${CMAKE_CURRENT_LIST_DIR}/corpus/${target}.txt" ${mutations}
    TARGETS streamld_fuzz BUILDS asan TIMEOUT ${unit_timeout}
    # The program prints the input when it is aborted.
    ENVIRONMENT ASAN_OPTIONS=abort_on_error=1 UBSAN_OPTIONS=abort_on_error=1:print_stacktrace=1
  )
endforeach()

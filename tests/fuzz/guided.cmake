# The long form. The libraries are built as in the preset `release`, in smaller groups. The sources that
# plan.json names are compiled a second time, with sanitizers and with counters for libFuzzer and gcov.
file(GLOB clang_libraries /usr/lib/llvm-*/lib/clang/*/lib/linux)
find_library(LIBFUZZER clang_rt.fuzzer_no_main-${CMAKE_SYSTEM_PROCESSOR} PATHS ${clang_libraries} REQUIRED)
target_link_libraries(streamld_fuzz PRIVATE "${LIBFUZZER}")
set(sanitizers -fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer)
# libFuzzer has a __sanitizer_cov_trace_pc(), too, which only ends the program. Ours comes first.
target_link_options(streamld_fuzz PRIVATE ${sanitizers} --coverage LINKER:--allow-multiple-definition)
# With sanitizers, GCC's optimiser warns of faults in the standard library that are none.
target_compile_options(streamld_fuzz PRIVATE ${sanitizers} -w)
target_compile_definitions(streamld_fuzz PRIVATE _GLIBCXX_ASSERTIONS)

set(objects "${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/streamld_fuzz.dir/fuzz_groups")
add_custom_command(
  TARGET streamld_fuzz PRE_LINK
  COMMAND "${CMAKE_CURRENT_LIST_DIR}/hide_replaced" "${objects}" $<TARGET_FILE:streamld_gateway>
          $<TARGET_FILE:streamld_store>
  VERBATIM
)
# The copies come first, so that nothing is taken from the libraries themselves.
target_link_directories(streamld_fuzz PRIVATE "${objects}")
get_target_property(libraries streamld_fuzz LINK_LIBRARIES)
set_property(TARGET streamld_fuzz PROPERTY LINK_LIBRARIES -lstreamld_gateway -lstreamld_store ${libraries})

# Sets <list> to the sources that the targets name in their member <list>.
function(streamld_planned_sources list)
  set(patterns "")
  foreach(target IN LISTS fuzz_targets)
    string(JSON named ERROR_VARIABLE is_absent GET "${fuzz_plan}" ${target} ${list})
    if(NOT is_absent)
      string(REGEX MATCHALL "[a-z0-9_/*]+" named "${named}")
      list(APPEND patterns ${named})
    endif()
  endforeach()
  list(TRANSFORM patterns REPLACE ".+" "${PROJECT_SOURCE_DIR}/\\0.cpp")
  file(GLOB sources CONFIGURE_DEPENDS RELATIVE "${PROJECT_SOURCE_DIR}" ${patterns})
  set(${list} ${sources} PARENT_SCOPE)
endfunction()

# streamld_count_in(<level of optimisation> <source>...): a translation unit for each folder.
function(streamld_count_in level)
  set(options -${level} -fsanitize-coverage=trace-pc --coverage -fprofile-update=single
              -fprofile-exclude-files=^/usr/
  )
  list(TRANSFORM ARGN REPLACE "/[^/]+$" "" OUTPUT_VARIABLE folders)
  list(REMOVE_DUPLICATES folders)
  foreach(folder IN LISTS folders)
    set(members ${ARGN})
    list(FILTER members INCLUDE REGEX "^${folder}/[^/]+$")
    string(REPLACE "/" "_" name "${folder}_${level}")
    streamld_fuzz_group(${name} "${options}" ${members})
  endforeach()
endfunction()

streamld_planned_sources(sources)
streamld_planned_sources(unoptimised)
list(REMOVE_ITEM unoptimised ${sources})

streamld_count_in(O1 ${sources})

# The oracles of the small parsers would take most of the time if they were sanitized, too.
set(quick fuzz/second_parser.cpp fuzz/targets/http.cpp fuzz/targets/json.cpp fuzz/targets/texts.cpp)
list(REMOVE_ITEM fuzz_sources ${quick})
streamld_fuzz_group(guided "-O1;-fno-sanitize=all" ${quick} fuzz/guided_main.cpp)

# Last, so that the others keep their optimised copies of inline functions.
streamld_count_in(O0 ${unoptimised})
streamld_fuzz_group(oracles "-O0;-fno-sanitize=undefined" ${fuzz_sources})

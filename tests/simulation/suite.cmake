# The deterministic simulation: its program, and a test for each class of checks.py.

add_executable(streamld_simulation)
target_include_directories(streamld_simulation PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(streamld_simulation PRIVATE streamld_gateway streamld_options)
target_compile_options(streamld_simulation PRIVATE -O0)
set_target_properties(streamld_simulation PROPERTIES STREAMLD_OWN_SQLITE ON)

# Where the libraries' sources are grouped, each folder is compiled as one, so that Asio is read once.
foreach(folder IN ITEMS simulation simulation/world)
  file(GLOB sources CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" "${folder}/*.cpp")
  if(is_grouped)
    list(JOIN sources ">\n#include <" lines)
    set(sources "${CMAKE_CURRENT_BINARY_DIR}/groups/${folder}.cpp")
    file(CONFIGURE OUTPUT "${sources}" CONTENT "#include <${lines}>\n")
  endif()
  target_sources(streamld_simulation PRIVATE ${sources})
endforeach()

foreach(class IN ITEMS Seeds Findings Replay Shrinker Mutations)
  string(TOLOWER "simulation.${class}" name)
  streamld_test(
    ${name}
    COMMAND python3 -B "${CMAKE_CURRENT_LIST_DIR}/checks.py" ${class}
    TARGETS streamld_simulation BUILDS asan TIMEOUT ${unit_timeout}
    ENVIRONMENT "STREAMLD_SIMULATION=$<TARGET_FILE:streamld_simulation>"
  )
endforeach()

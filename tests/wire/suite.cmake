# What is on the wire does not depend on the engine.
if(TARGET streamld)
  streamld_node_tests(wire sqlite)
endif()

# The soak's short form, and that its checks can fail. Sanitizers would only make them slow: the
# integration tests take them through the same code.
if(TARGET streamld AND NOT STREAMLD_SANITIZE)
  streamld_node_tests(soak sqlite)
endif()

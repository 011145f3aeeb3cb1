# Only the checker's own tests are registered. The failover test needs Patroni and takes minutes.
if(TARGET streamld AND NOT STREAMLD_SANITIZE)
  streamld_node_tests(failover sqlite)
endif()

quorate_tests(LIBS support_run INTEGRATION beginnings consensus_swarm drills focus force lending progress write
              SLOW fields UNSANITIZED fields)
target_link_libraries(unit.sim.run.runner.starts PRIVATE server)

quorate_tests(LIBS report resultdb base PkgConfig::SQLITE)
target_compile_definitions(unit.sim.output.report.campaign PRIVATE QUERIES="${CMAKE_SOURCE_DIR}/reports/queries")

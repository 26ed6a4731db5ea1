quorate_tests(LIBS etcd_bugs campaign report runner scenario resultdb base)
# These tests need the private headers of the module.
foreach(test pool known sequential nights closing names)
    target_include_directories(unit.sim.tools.campaign.${test} PRIVATE ${CMAKE_SOURCE_DIR}/sim/tools/campaign)
endforeach()

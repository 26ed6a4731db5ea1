# The job `arm64`. Each of its tests boots an emulated machine, and runs programs of the cross build there.
if(NOT CMAKE_CROSSCOMPILING OR NOT QUORATE_NATIVE)
    return()
endif()
set(runs ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/runs.py ${QUORATE} ${CMAKE_SOURCE_DIR}/build/bin/quorate)
quorate_test(self_check arm64 CORES 2 COMMAND ${runs} SelfCheck)
quorate_test(known_bugs arm64 COMMAND ${runs} KnownBugs)
quorate_test(campaign arm64 COMMAND ${runs} Campaign)
quorate_test(pauses arm64 COMMAND ${runs} Pauses)
if(CMAKE_HOST_SYSTEM_PROCESSOR STREQUAL x86_64)
    quorate_test(results_files arm64 COMMAND ${runs} ResultsFiles)
endif()

# The unit tests of the simulated kernel, which compare it with the real one.
foreach(module native filesystem symbols)
    set(directory ${CMAKE_SOURCE_DIR}/tests/unit/sim/platform/simulated/${module})
    file(GLOB names CONFIGURE_DEPENDS ${directory}/test_*.c ${directory}/arm64/test_*.c)
    list(TRANSFORM names REPLACE ".*/test_(.*)\\.c" "\\1")
    foreach(name ${names})
        set(machine)
        if(name STREQUAL cpu)
            # This CPU has features to hide, and this kernel cannot trap its counter.
            set(machine --kernel bookworm --cpu max)
        endif()
        quorate_test(${module}.${name} arm64 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/vm ${machine}
                     $<TARGET_FILE:unit.sim.platform.simulated.${module}.tests> ${name})
    endforeach()
endforeach()

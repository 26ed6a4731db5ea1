quorate_python_tests(advice.py real)
quorate_python_tests(diagnosis.py real)

# variant_tests(SCRIPT JOB VARIANT CLASS...): declares a test for each class, on a cluster of this variant (operating.py).
function(variant_tests script job variant)
    foreach(class ${ARGN})
        string(MAKE_C_IDENTIFIER ${variant}_${class} name)
        string(TOLOWER ${script}.${name} name)
        quorate_test(${name} ${job} REAL_CLOCKS
                     COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/${script}.py ${QUORATE} --with=${variant} ${class})
    endforeach()
endfunction()

variant_tests(advice real tls+password Learners)
variant_tests(maintenance real password+status Replacement)
variant_tests(maintenance extended plain Return Settings Retirement Reported BackupAlarm)
variant_tests(maintenance extended tls Certificate Access)
variant_tests(maintenance extended tls+status Certificate)
variant_tests(platforms extended plain StaticPods StaticPodReplacement Distribution)
variant_tests(platforms extended tls+password Patroni)
variant_tests(platforms extended tls+status StaticPods StaticPodReplacement Distribution Patroni)
# This one runs `read-copy`, which needs a network namespace.
quorate_virtual_tests(EXCEPT diagnosis.copies)

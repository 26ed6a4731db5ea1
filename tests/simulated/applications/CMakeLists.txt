# Runs of `quorate` with applications.
if(NOT QUORATE_NATIVE)
    return()
endif()
quorate_python_tests(runs.py quick SLOW Examples Host)
quorate_python_tests(checks.py quick SLOW Systems)
quorate_python_tests(calls.py quick SLOW Service)
quorate_python_tests(control.py quick)
quorate_python_tests(stores.py slow)

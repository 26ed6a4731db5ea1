# Runs of `quorate` on real processes of quorated and of the etcd in PATH.
quorate_python_tests(runs.py real)
quorate_python_tests(applications.py real)
quorate_python_tests(packets.py real)
quorate_python_tests(tls.py real)
quorate_python_tests(maintenance.py real ARGS $<TARGET_FILE:other_etcd>)

add_compile_definitions(QUORATE_BIN="${QUORATE}" SCENARIOS="${CMAKE_SOURCE_DIR}/scenarios")
quorate_tests(JOB real LIBS rules base)

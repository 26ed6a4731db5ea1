add_executable(dump_unit dump_unit.c)
quorate_test_code(dump_unit systemd_unit)
quorate_python_tests(units.py slow ARGS $<TARGET_FILE:dump_unit>)

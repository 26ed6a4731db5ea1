foreach(name sites exclusions bugs)
    add_test(NAME mutants.${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py)
    set_tests_properties(mutants.${name} PROPERTIES ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
endforeach()

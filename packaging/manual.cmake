# Installs the manual from the tree SOURCE to DESTINATION, with the files that it links to at the same relative paths.
execute_process(COMMAND mktemp -d OUTPUT_VARIABLE public OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND ${SOURCE}/packaging/site/withheld.py ${SOURCE} ${public} RESULT_VARIABLE code)
if(code EQUAL 0)
    file(INSTALL ${public}/reports DESTINATION ${DESTINATION} USE_SOURCE_PERMISSIONS)
endif()
file(REMOVE_RECURSE ${public})
if(NOT code EQUAL 0)
    message(FATAL_ERROR "cannot copy the reports without those of packaging/withheld.txt")
endif()

file(GLOB_RECURSE modules RELATIVE ${SOURCE} ${SOURCE}/core/README.md ${SOURCE}/packaging/README.md
     ${SOURCE}/sim/README.md ${SOURCE}/tests/README.md)
foreach(path README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md LICENSE docs examples scenarios ${modules})
    get_filename_component(parent ${DESTINATION}/${path} DIRECTORY)
    file(INSTALL ${SOURCE}/${path} DESTINATION ${parent} USE_SOURCE_PERMISSIONS)
endforeach()

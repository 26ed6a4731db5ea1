# Installs the manual from the tree SOURCE to DESTINATION, with the files that it links to at the same relative paths.
file(GLOB_RECURSE modules RELATIVE ${SOURCE} ${SOURCE}/core/README.md ${SOURCE}/packaging/README.md
     ${SOURCE}/sim/README.md ${SOURCE}/tests/README.md)
foreach(path README.md CONTRIBUTING.md LICENSE docs examples reports scenarios ${modules})
    get_filename_component(parent ${DESTINATION}/${path} DIRECTORY)
    file(INSTALL ${SOURCE}/${path} DESTINATION ${parent} USE_SOURCE_PERMISSIONS)
endforeach()

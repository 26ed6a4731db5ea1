quorate_module(etcd_bugs DEPS journal LIBS facts responses model)
# A row that claims a deviation reads the state of the response checker.
target_include_directories(etcd_bugs PRIVATE ${CMAKE_SOURCE_DIR}/sim/systems/etcd_api/responses)

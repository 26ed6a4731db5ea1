# The testbed's model of the API has to accept the answers of stock etcd to random requests.
find_program(PYTHON3 python3 REQUIRED)
add_executable(model_clients clients.c)
target_link_libraries(model_clients PRIVATE answers load scenario uv_world)
set_target_properties(model_clients PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
foreach(mix keys)
    client_test(model.${mix} 100 ${CMAKE_CURRENT_SOURCE_DIR}/run.py etcd $<TARGET_FILE:model_clients> ${mix})
endforeach()
target_compile_definitions(model_clients PRIVATE _POSIX_C_SOURCE=200809L)

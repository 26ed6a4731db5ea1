# What generic modules may know: the headers, without the systems and tables that define them.
add_library(system_interface INTERFACE)
target_include_directories(system_interface INTERFACE include)
target_link_libraries(system_interface INTERFACE rules)

foreach(module etcd_api/responses/model etcd_api/responses etcd_api/check etcd_api/run
               etcd/bugs etcd/check etcd/run etcd/tools quorated/check quorated/run
               store/check store/run)
    add_subdirectory(${module})
endforeach()

quorate_module(systems DEPS scenario SOURCES etcd/etcd.c quorated/quorated.c store/store.c
               LIBS phases checkers etcd_api_check etcd_bugs etcd_check etcd_run
                    etcd_tools quorated_check quorated_run store_check store_run)

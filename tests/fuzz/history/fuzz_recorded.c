/* Random bytes as a history of Jepsen and as a report of etcd's robustness tests: each reader
 * refuses them with a line, or they get a verdict, with a reason unless they are linearizable. */
#include "base/assert.h"
#include "history/recorded.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct recorded_file file = {"operations.json", slice_of(data, size)};
    for (int etcd = 0; etcd < 2; etcd++) {
        struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
        struct recorded r = {.mem = mem_pool_mem(pool), .steps_max = 20000};
        buf_init(&r.reason, r.mem);
        buf_init(&r.warnings, r.mem);
        int err = etcd ? recorded_etcd(&r, &file, 1) : recorded_jepsen(&r, file.text);
        ASSERT(err == 0 || strstr(buf_cstr(&r.reason), "line ") != NULL);
        ASSERT(err != 0 || (r.result == RECORDED_LINEARIZABLE) == (r.reason.len == 0));
        mem_pool_free(pool);
    }
    return 0;
}

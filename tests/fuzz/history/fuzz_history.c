/* Random bytes as a client history: the reader refuses them with a message, or the history is
 * checked, with an explanation if it is not linearizable. There must be no crash and no leak. */
#include "base/assert.h"
#include "clients/clients.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
    struct mem *mem = mem_pool_mem(pool);
    struct history *h = history_new(mem);
    struct buf mistake;
    buf_init(&mistake, mem);
    struct buf warnings = {.mem = mem};
    int err = history_read(h, slice_of(data, size), &mistake, &warnings);
    buf_fini(&warnings);
    ASSERT((err >= 0) == (mistake.len == 0));
    const struct value_search_limits limits = {.steps = 20000, .states = 1000, .wants = 10000};
    struct clients_verdict verdict;
    clients_check(h, &limits, &verdict);
    ASSERT((verdict.result == HISTORY_LINEARIZABLE) == (verdict.text[0] == '\0'));
    ASSERT((verdict.result == HISTORY_VIOLATED) == (verdict.rule[0] != '\0'));
    buf_fini(&mistake);
    history_free(h);
    ASSERT(mem->bytes == 0);
    mem_pool_free(pool);
    return 0;
}

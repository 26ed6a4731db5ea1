/* Random bytes as a pasted member list: they give members, or a message. */
#include "base/assert.h"
#include "plan/plan.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
    struct plan plan;
    struct buf why;
    plan_init(&plan, mem_pool_mem(pool));
    buf_init(&why, plan.mem);
    int err = plan_take_list(&plan, slice_of(data, size), &why);
    ASSERT(err == 0 ? plan.member_count > 0 && why.len == 0 : why.len > 0);
    mem_pool_free(pool);
    return 0;
}

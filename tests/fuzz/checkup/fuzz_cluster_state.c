/* Random bytes as a member list, metrics and a status, separated by `~`: they give a present state,
 * or a message. */
#include "base/assert.h"
#include "checkup/state.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
    struct profile profile = {.mem = mem_pool_mem(pool)};
    struct buf out = {.mem = profile.mem};
    struct settings settings;
    struct cluster_state state;
    struct slice status = slice_of(data, size);
    struct slice members = slice_cut(&status, '~');
    struct slice metrics = slice_cut(&status, '~');
    settings_init(&settings, profile.mem);
    /* In a collected directory, the checkup continues after a rejected file. */
    bool rejected = profile_take_members(&profile, "members", members, &out) != 0;
    rejected |= profile_take_status(&profile, "status", status, &out) != 0;
    rejected |= profile_take_metrics(&profile, NULL, "metrics", metrics, &out) != 0;
    ASSERT(rejected == (out.len > 0));
    buf_clear(&out);
    if (profile_finish(&profile, &settings, NULL, &out) == 0) {
        cluster_state_assess(&state, &profile);
        cluster_state_tell(&state, "index.html", &out);
    }
    ASSERT(out.len > 0);
    mem_pool_free(pool);
    return 0;
}

/* The traits of how the clients of `load` choose members and repeat requests. */
#include "impl.h"

#include "base/duration.h"

bool trait_balancers(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    static const char *const balancers[] = {"round-robin", "pinned", "pinned", "single", "single"};
    bool any = false;
    (void)nemesis;
    for (size_t i = 0; i < s->load_count && s->expect_count == 0; i++) {
        if (s->loads[i].balancer == NULL) {
            s->loads[i].balancer = balancers[rng_below(rng, 5)];
            any = true;
        }
    }
    return any;
}

/* Clients give up while a member is still working, and send their requests again. */
bool trait_retries(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    bool any = false;
    (void)nemesis;
    for (size_t i = 0; i < s->load_count && s->expect_count == 0; i++) {
        struct load_spec *load = &s->loads[i];
        if (load->hold == HOLD_NOTHING && load->retries == 0 && load->timeout_ns == 0) {
            load->timeout_ns = ONE_OF(rng, 300, 1000, 2000) * MS_NS;
            load->retries = (uint64_t)ONE_OF(rng, 1, 3);
            load->retry_pause_ns = ONE_OF(rng, 1, 100) * MS_NS;
            any = true;
        }
    }
    return any;
}

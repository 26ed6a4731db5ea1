/* Runs trials in forks of checkpoints, so that unmodified members do not repeat the warm-up. A fork
 * has only an old copy of the search, so a request has all that can have changed since. */
#include "base/assert.h"
#include "child/raw_values.h"
#include "impl.h"
#include "runner/warm_ups.h"

/* The file of the trial follows it. */
struct request {
    uint64_t seed;
    uint64_t events;
    struct tally tally;
    bool stops_early;
    bool recurs;
    bool takes;
};

/* What best_pack has written follows it. */
struct response {
    struct tally tally;
    bool same;
};

static struct request request_in(struct slice bytes)
{
    struct request request;
    memcpy(&request, bytes.ptr, sizeof(request));
    return request;
}

static struct run *create(struct slice bytes, void *data)
{
    struct shrinking *sh = data;
    const struct request request = request_in(bytes);
    struct buf mistakes = {.mem = sh->shrink->mem};
    struct scenario *s = NULL;
    size_t count = 0;
    const int err =
        scenario_parse(slice_from(bytes, sizeof(request)), DRAFT_PATH, &s, &mistakes, &count);
    ASSERT(err == 0);
    sh->best.events = request.events;
    sh->stops_early = request.stops_early;
    sh->recurs = request.recurs;
    return attempt_new(sh, s, request.seed);
}

static void report(struct run *run, struct slice bytes, void *data, struct buf *out)
{
    struct shrinking *sh = data;
    const struct request request = request_in(bytes);
    struct response response = {.tally = request.tally};
    response.same = attempt_count(sh, run, &response.tally);
    buf_add(out, &response, sizeof(response));
    if (response.same && request.takes) {
        best_pack(sh, run, out);
    }
}

void forks_begin(struct shrinking *sh)
{
    if (!target_can(sh->shrink->target, HAS_ETCD_API)) {
        return; /* the members of a store run as applications, which cannot be lent */
    }
    sh->warm_ups =
        warm_ups_new(&(struct checkpoint_options){.create = create, .report = report, .data = sh});
}

void forks_end(struct shrinking *sh)
{
    warm_ups_free(sh->warm_ups);
    sh->warm_ups = NULL;
}

void forks_expect(const struct shrinking *sh, const struct scenario *s, uint64_t seed, size_t count)
{
    const struct run_options options = attempt_options(sh, seed);
    warm_ups_keep(sh->warm_ups, s, &options, count);
}

bool forks_try(struct shrinking *sh, const struct scenario *s, uint64_t seed, bool takes,
               struct tally *tally, bool *same)
{
    const struct run_options options = attempt_options(sh, seed);
    if (sh->warm_ups == NULL || warm_up_kind(s, &options) == 0) {
        return false;
    }
    const struct request request = {seed, sh->best.events, *tally, sh->stops_early, sh->recurs,
                                    takes};
    struct buf sent = {.mem = sh->shrink->mem};
    struct buf received = {.mem = sh->shrink->mem};
    buf_add(&sent, &request, sizeof(request));
    buf_add_slice(&sent, s->text);
    const bool is_forked = warm_ups_fork(sh->warm_ups, s, &options, buf_slice(&sent), &received);
    if (is_forked) {
        struct reader r = reader_of(buf_slice(&received));
        struct response response;
        raw_value_read(&r, &response, sizeof(response));
        *tally = response.tally;
        tally->forked++;
        *same = response.same;
        best_unpack(sh, &r);
    }
    buf_fini(&sent);
    buf_fini(&received);
    return is_forked;
}

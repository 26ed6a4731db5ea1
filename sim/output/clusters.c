/* The cluster epochs of a run. Tells clusters apart that ran side by side, which the figures of a
 * run do not. */
#include "impl.h"
#include "journal/backups.h"

/* Returns those of `members` that belonged to the epoch at an engine time. */
static uint64_t members_in(const struct journal *journal, size_t epoch, uint64_t members,
                           int64_t time_ns)
{
    uint64_t set = 0;
    for (size_t i = 0; i < journal->member_count; i++) {
        set |=
            (members & bit(i)) != 0 && epoch_of_machine(journal, i, time_ns) == epoch ? bit(i) : 0;
    }
    return set;
}

static uint64_t running_in(const struct journal *journal, size_t epoch, int64_t time_ns)
{
    const struct oracle_sample *s = journal_sample_at(journal, time_ns);
    return s != NULL ? members_in(journal, epoch, s->running | s->paused, time_ns) : 0;
}

/* True if the epoch and another one that has served clients had running members at this time. */
static bool has_neighbour_at(const struct journal *journal, size_t epoch, int64_t time_ns)
{
    size_t others = 0;
    bool runs = false;
    for (size_t i = 0; i < journal->epochs.count; i++) {
        const struct epoch *e = &journal->epochs.items[i];
        if (e->served && e->served_ns <= time_ns && running_in(journal, i, time_ns) != 0) {
            runs = runs || i == epoch;
            others += i != epoch;
        }
    }
    return runs && others > 0;
}

static bool has_neighbour(const struct journal *journal, size_t epoch)
{
    bool has = has_neighbour_at(journal, epoch, journal->end_ns);
    for (size_t i = 0; i < journal->oracle.samples.count && !has; i++) {
        int64_t time_ns = journal->oracle.samples.items[i].time_ns;
        has = time_ns < journal->end_ns && has_neighbour_at(journal, epoch, time_ns);
    }
    return has;
}

static void write_members(const struct journal *journal, uint64_t set, struct buf *out)
{
    for (; set != 0; set &= set - 1) {
        buf_printf(out, "%s%s", journal->members[__builtin_ctzll(set)].spec->name,
                   (set & (set - 1)) != 0 ? ", " : "");
    }
}

static void write_leader(const struct journal *journal, size_t epoch, struct buf *out)
{
    uint64_t leaders = 0;
    int64_t since_ns = NEVER_NS;
    for (size_t i = 0; i < journal->roles.count; i++) {
        const struct role_change *r = &journal->roles.items[i];
        if (r->time_ns > journal->end_ns) {
            break;
        }
        bool leads = !r->down && r->role == OBS_LEADER &&
                     epoch_of_machine(journal, r->member, r->time_ns) == epoch;
        since_ns = leaders != 0 ? r->time_ns : since_ns;
        leaders = leads ? leaders | bit(r->member) : leaders & ~bit(r->member);
    }
    if (leaders != 0) {
        buf_add_str(out, "led by ");
        write_members(journal, leaders, out);
    } else if (since_ns == NEVER_NS) {
        buf_add_str(out, "no leader");
    } else {
        buf_add_str(out, "no leader since ");
        format_time(journal, since_ns, out);
        buf_add_str(out, "s");
    }
}

static void write_last_put(const struct journal *journal, size_t epoch, struct buf *out)
{
    int64_t last_ns = NEVER_NS;
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        if (call_is_checked(call) && call->method == METHOD_PUT && call->end == CALL_END_OK &&
            call->end_ns > last_ns && call->end_ns >= journal->zero_ns &&
            call->end_ns <= journal->end_ns &&
            epoch_of_machine(journal, journal_find_endpoint(journal, call->route->endpoint),
                             call->sent_ns) == epoch) {
            last_ns = call->end_ns;
        }
    }
    if (last_ns != NEVER_NS) {
        buf_add_str(out, "; last acknowledged put at ");
        format_time(journal, last_ns, out);
        buf_add_str(out, "s");
    }
}

/* Returns the members that run at the end and have all writes of the epoch. */
static uint64_t keepers_of(const struct journal *journal, size_t epoch)
{
    uint64_t keepers = 0;
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        bool has_all = m->epoch == epoch && m->revision >= journal->epochs.items[epoch].revision;
        keepers |= has_all ? bit(i) : 0;
    }
    return keepers & running_in(journal, epoch, journal->end_ns);
}

static void write_lack(const struct journal *journal, size_t epoch, struct buf *out)
{
    uint64_t keepers = epoch_lost(journal, epoch) > 0
                           ? keepers_of(journal, journal->epochs.items[epoch].parent)
                           : 0;
    buf_add_str(out, keepers != 0 ? "it lacks " : "lost: ");
    epoch_words_lost(journal, epoch, out);
    if (keepers != 0) {
        buf_add_str(out, ", which the old cluster still has on ");
        write_members(journal, keepers, out);
    }
}

void print_epochs(const struct journal *journal, struct buf *out)
{
    struct buf line = {.mem = journal->mem};
    for (size_t i = 1; i < journal->epochs.count; i++) {
        const struct epoch *epoch = &journal->epochs.items[i];
        const char *name = journal->members[epoch->member].spec->name;
        buf_clear(&line);
        if (epoch->origin == EPOCH_FOUNDED) {
            buf_printf(&line, "another cluster, bootstrapped by %s", name);
        } else {
            buf_printf(&line, "begun by %s", name);
            epoch_words_start(journal, i, &line);
        }
        buf_add_str(&line, "; ");
        if (epoch_is_trial(journal, i)) {
            buf_add_str(&line, "a test restore, which loses nothing");
        } else if (epoch->served || epoch->origin == EPOCH_RECOVERED) {
            write_lack(journal, i, &line);
        } else {
            buf_add_str(&line, "it never served clients");
        }
        print_titled("epoch", buf_cstr(&line), out);
    }
    buf_fini(&line);
}

static void write_cluster(const struct journal *journal, size_t epoch, struct buf *out)
{
    uint64_t running = running_in(journal, epoch, journal->end_ns);
    if (epoch == 0) {
        buf_add_str(out, "the first");
    } else {
        buf_printf(out, "that of %s",
                   journal->members[journal->epochs.items[epoch].member].spec->name);
    }
    if (epoch == journal->epoch && journal->epoch_since_ns > journal->zero_ns) {
        buf_add_str(out, ", current since ");
        format_time(journal, journal->epoch_since_ns, out);
        buf_add_str(out, "s");
    } else if (epoch == journal->epoch) {
        buf_add_str(out, ", current");
    }
    buf_add_str(out, running != 0 ? ": runs on " : ": no member runs");
    write_members(journal, running, out);
    buf_add_str(out, "; ");
    write_leader(journal, epoch, out);
    write_last_put(journal, epoch, out);
}

void print_clusters(const struct journal *journal, struct buf *out)
{
    struct buf line = {.mem = journal->mem};
    for (size_t i = 0; i < journal->epochs.count && journal->epochs.count > 1; i++) {
        if (!has_neighbour(journal, i)) {
            continue;
        }
        if (line.len == 0) {
            print_titled("clusters",
                         "several clusters ran at the same time, and the metrics count the writes "
                         "and leaders of all. The timeline's columns and the oracle follow the "
                         "current cluster. At the end:",
                         out);
        }
        buf_clear(&line);
        write_cluster(journal, i, &line);
        print_titled("", buf_cstr(&line), out);
    }
    buf_fini(&line);
}

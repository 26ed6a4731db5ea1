/* Facts in words. */
#include "impl.h"

const char *log_fact_name(enum log_fact_kind kind)
{
    static const char *const names[] = {
#define X(ID, name) name,
        LOG_FACTS(X)
#undef X
    };
    return names[kind];
}

void log_time_write(int64_t time_ns, struct buf *out)
{
    char text[40];
    time_format(text, sizeof(text), time_ns);
    buf_printf(out, "%.10s %.12s", text, text + strlen("2026-01-02T"));
}

void log_duration_write(int64_t ns, struct buf *out)
{
    long long tenths = ns / (SEC_NS / 10);
    long long seconds = tenths / 10;
    if (ns < SEC_NS) {
        buf_printf(out, "%lldms", (long long)(ns / MS_NS));
    } else if (seconds < 60) {
        buf_printf(out, "%lld.%llds", seconds, tenths % 10);
    } else if (seconds < 3600) {
        buf_printf(out, "%lldm%02llds", seconds / 60, seconds % 60);
    } else {
        buf_printf(out, "%lldh%02lldm", seconds / 3600, seconds / 60 % 60);
    }
}

static void write_names(const struct log_history *h, uint64_t set, struct buf *out)
{
    for (size_t i = 0; i < h->member_count; i++) {
        if ((set & member_bit(i)) != 0) {
            set &= ~member_bit(i);
            buf_add_str(out, h->members[i].name);
            buf_add_str(out, __builtin_popcountll(set) > 1 ? ", " : "");
            buf_add_str(out, __builtin_popcountll(set) == 1 ? " and " : "");
        }
    }
}

/* In these, M is the member, O the others, L the length, A the amount and N the number. */
static const char *pattern_of(const struct log_history *h, const struct log_fact *fact)
{
    switch (fact->kind) {
    case FACT_NO_LEADER:
        if (fact->amount_ns > 2 * h->election_ns) {
            return "no leader for at least {L}; the old one had logged nothing for {A}";
        }
        return fact->to_ns - fact->from_ns >= MS_NS ? "no leader for at least {L}"
                                                    : "no leader until this election";
    case FACT_LEADER: return fact->number > 0 ? "{M} leads in term {N}" : "{M} leads";
    case FACT_KNOWS_NO_LEADER:
        return fact->to_ns > fact->from_ns ? "{M} knows no leader for {L}" : "{M} knows no leader";
    case FACT_STALLED:
        return "the leader {M} sends no heartbeats for {L}; the logs do not show whether another "
               "member takes over";
    case FACT_START: return "{M} starts without data";
    case FACT_RESTART: return "{M} restarts";
    case FACT_STOP: return "{M} is stopped by a signal";
    case FACT_EXIT: return "{M} exits with an error";
    case FACT_ADDED: return "{M} is added";
    case FACT_REMOVED: return "{M} is removed";
    case FACT_PROMOTED: return "{M} is promoted";
    case FACT_UPDATED: return "{M} gets another peer URL";
    case FACT_NO_SPACE: return "NOSPACE alarm for {L}";
    case FACT_CORRUPT: return "CORRUPT alarm for {L}";
    case FACT_SLOW_FSYNC:
        return fact->number == 1 ? "{M} has a slow fsync of {A}"
                                 : "{M} has {N} slow fsyncs in {L}, the slowest {A}";
    case FACT_UNREACHABLE:
        return fact->to_ns - fact->from_ns >= MS_NS ? "{O} cannot reach {M} for {L}"
                                                    : "{O} cannot reach {M}";
    case FACT_CLOCK_OFFSET:
        return fact->amount_ns > 0 ? "the clock of {M} is at least {A} ahead of {O}"
                                   : "the clock of {M} is at least {A} behind {O}";
    case FACT_CLOCK_DRIFT: return "the clock of {M} differs by up to {A}, as measured by {O}";
    case FACT_CLOCK_STEP: return "the time in the log of {M} goes back by {A}";
    case FACT_GAP:
        if (fact->is_open) {
            return "the log of {M} ends {L} before the others";
        }
        return fact->to_ns > fact->from_ns ? "the log of {M} lacks lines within the next {L}"
                                           : "the log of {M} lacks lines here";
    }
    return "";
}

void log_fact_write(const struct log_history *h, const struct log_fact *fact, struct buf *out)
{
    for (struct slice rest = slice_str(pattern_of(h, fact)); rest.len > 0;) {
        buf_add_slice(out, slice_cut(&rest, '{'));
        struct slice field = slice_cut(&rest, '}');
        switch (field.len > 0 ? field.ptr[0] : 0) {
        case 'M':
            buf_add_str(out,
                        fact->member != LOG_NOBODY ? h->members[fact->member].name : "a member");
            break;
        case 'O': write_names(h, fact->others, out); break;
        case 'L': log_duration_write(fact->to_ns - fact->from_ns, out); break;
        case 'A': log_duration_write(MAX(fact->amount_ns, -fact->amount_ns), out); break;
        case 'N': buf_printf(out, "%llu", (unsigned long long)fact->number); break;
        default: break;
        }
    }
    if (fact->kind == FACT_CLOCK_OFFSET) {
        buf_add_str(out, fact->is_corrected ? "; its times are adjusted by that"
                                            : ", but not all the time");
    } else if (fact->is_open && fact->kind != FACT_GAP) {
        buf_add_str(out, "; no log shows the end");
    }
}

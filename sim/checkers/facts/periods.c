#include "facts/periods.h"

#include "base/array.h"
#include "base/bisect.h"
#include "base/macros.h"
#include "base/ordered.h"

void periods_note(struct periods *p, struct mem *mem, int64_t time_ns, bool holds)
{
    bool open = p->count > 0 && p->items[p->count - 1].to_ns == NOT_YET_NS;
    if (holds && !open) {
        periods_add(p, mem, time_ns, NOT_YET_NS);
    } else if (!holds && open) {
        p->items[p->count - 1].to_ns = time_ns;
    }
}

void periods_add(struct periods *p, struct mem *mem, int64_t from_ns, int64_t to_ns)
{
    *ARRAY_PUSH(mem, *p) = (struct period){from_ns, to_ns};
}

ORDER_BY(by_beginning, struct period, it->from_ns)

void periods_order(struct periods *p, struct mem *mem)
{
    size_t kept = 0;
    sort_stable(p->items, p->count, sizeof(struct period), by_beginning, NULL, mem);
    for (size_t i = 0; i < p->count; i++) {
        struct period next = p->items[i];
        if (kept == 0 || next.from_ns > p->items[kept - 1].to_ns) {
            p->items[kept++] = next;
        } else if (next.to_ns > p->items[kept - 1].to_ns) {
            p->items[kept - 1].to_ns = next.to_ns;
        }
    }
    p->count = kept;
}

struct periods periods_common(const struct periods *a, const struct periods *b, struct mem *mem)
{
    struct periods common = {0};
    for (size_t i = 0, k = 0; i < a->count && k < b->count;) {
        const int64_t from_ns = MAX(a->items[i].from_ns, b->items[k].from_ns);
        const int64_t to_ns = MIN(a->items[i].to_ns, b->items[k].to_ns);
        if (from_ns < to_ns) {
            periods_add(&common, mem, from_ns, to_ns);
        }
        if (a->items[i].to_ns == to_ns) {
            i++;
        } else {
            k++;
        }
    }
    return common;
}

size_t periods_first_until(const struct periods *p, int64_t time_ns)
{
    size_t at;
    BISECT(at, p->count, p->items[at].to_ns < time_ns);
    return at;
}

bool periods_meet(const struct periods *p, int64_t from_ns, int64_t to_ns)
{
    size_t i = periods_first_until(p, from_ns);
    return i < p->count && p->items[i].from_ns <= to_ns;
}

bool periods_cover(const struct periods *p, int64_t from_ns, int64_t to_ns)
{
    size_t i = periods_first_until(p, to_ns);
    return i < p->count && p->items[i].from_ns < from_ns && p->items[i].to_ns > to_ns;
}

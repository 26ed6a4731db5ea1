/* Random parts of sets, whose elements are the bits of a number. */
#include "impl.h"

size_t draw_element(struct rng *rng, uint64_t set)
{
    uint64_t nth = rng_below(rng, (uint64_t)__builtin_popcountll(set));
    while (nth-- > 0) {
        set &= set - 1;
    }
    return (size_t)__builtin_ctzll(set);
}

uint64_t draw_most(struct rng *rng, uint64_t set)
{
    uint64_t kept = 0;
    for (uint64_t rest = set; rest != 0; rest &= rest - 1) {
        kept |= rng_chance(rng, 666667) ? rest & -rest : 0;
    }
    return kept != 0 || set == 0 ? kept : bit(draw_element(rng, set));
}

uint64_t draw_few(struct rng *rng, uint64_t set, size_t count)
{
    uint64_t kept = 0;
    for (; count > 0 && kept != set; count--) {
        kept |= bit(draw_element(rng, set & ~kept));
    }
    return kept;
}

uint64_t draw_weighted(struct rng *rng, const uint64_t *weights, size_t elements, size_t count)
{
    uint64_t kept = 0;
    uint64_t left = 0;
    for (size_t i = 0; i < elements; i++) {
        left += weights[i];
    }
    for (; count > 0 && left > 0; count--) {
        uint64_t at = rng_below(rng, left);
        size_t i = 0;
        for (; (kept & bit(i)) != 0 || at >= weights[i]; i++) {
            at -= (kept & bit(i)) != 0 ? 0 : weights[i];
        }
        kept |= bit(i);
        left -= weights[i];
    }
    return kept;
}

int64_t draw_magnitude(struct rng *rng, int64_t low, int64_t high)
{
    int64_t doublings = 63 - __builtin_clzll((uint64_t)(high / low));
    int64_t from = low << rng_range(rng, 0, doublings);
    return rng_range(rng, from, 2 * from - 1 < high ? 2 * from - 1 : high);
}

size_t draw_in_turn(const struct nemesis *nemesis, const char *name, size_t count)
{
    return draw_at_place(nemesis->journal->options.seed - 1, name, count);
}

size_t draw_at_place(uint64_t place, const char *name, size_t count)
{
    struct rng rng = rng_stream(place / count, name, 0);
    uint64_t left = UINT64_MAX >> (64 - count);
    for (uint64_t earlier = 0; earlier < place % count; earlier++) {
        left &= ~bit(draw_element(&rng, left));
    }
    return draw_element(&rng, left);
}

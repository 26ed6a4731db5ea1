/* Plays steps with several seeds, and remembers the results of equal states. */
#include "base/fmt.h"
#include "base/hash.h"
#include "impl.h"

/* Returns a key that is equal for steps with the same result: these do the same to a member in the
 * same state, in clusters with equally many other members in each state. */
static uint64_t key_of(const struct plan_state *before, const struct plan_step *step, bool lax)
{
    char text[PLAN_MEMBERS_MAX + 4] = {0};
    size_t count = 0;
    text[count++] = lax ? '1' : '0';
    text[count++] = step == NULL ? '=' : (char)('a' + (int)step->verb);
    text[count++] = step == NULL ? '=' : state_letter(before, step->member);
    for (const char *letter = "VvuLlmw"; *letter != '\0'; letter++) {
        for (size_t i = 0; i < PLAN_MEMBERS_MAX; i++) {
            if (state_letter(before, i) == *letter && (step == NULL || i != step->member)) {
                text[count++] = *letter;
            }
        }
    }
    return hash64(text, count, 0);
}

/* Plays the steps with one seed. Returns the result of the last step, or of an earlier step that
 * fails with this seed. */
static struct plan_result play(struct plan *plan, const struct plan_step *steps, size_t count,
                               bool lax, uint64_t seed)
{
    struct plan_result result = {.error = ""};
    struct buf error;
    buf_init(&error, plan->mem);
    plan->runs++;
    if (plan->progress != NULL) {
        plan->progress(plan);
    }
    struct play *play = plan->trouble == NULL ? play_new(plan, seed, lax, &error) : NULL;
    if (play == NULL) {
        plan->trouble = plan->trouble != NULL ? plan->trouble : buf_cstr(&error);
        result.outcome = PLAN_UNANSWERED;
        return result;
    }
    for (size_t i = 0; i < count && result.outcome == PLAN_DONE; i++) {
        result.outcome = play_step(play, steps[i], &error);
    }
    result.writes = play_write(play);
    play_count(play, &result);
    result.error = buf_cstr(&error);
    play_free(play);
    return result;
}

static bool is_worse(const struct plan_result *a, const struct plan_result *b)
{
    return a->outcome != b->outcome ? a->outcome > b->outcome : b->writes && !a->writes;
}

struct plan_result evaluate(struct plan *plan, const struct plan_step *steps, size_t count,
                            bool lax)
{
    struct plan_state before = plan->now;
    for (size_t i = 0; i + 1 < count; i++) {
        state_step(&before, steps[i]);
    }
    uint64_t key = key_of(&before, count > 0 ? &steps[count - 1] : NULL, lax);
    struct plan_result *known = map_get(&plan->played, key);
    if (known != NULL) {
        return *known;
    }
    known = mem_zalloc(plan->mem, 1, sizeof(*known));
    for (uint64_t seed = 1; seed <= plan->seeds; seed++) {
        struct plan_result one = play(plan, steps, count, lax, seed);
        if (seed == 1 || is_worse(&one, known)) {
            *known = one;
        }
    }
    (void)map_put(&plan->played, key, known);
    return *known;
}

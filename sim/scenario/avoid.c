/* Reads `avoid`: known-bugs, or the triggers of such bugs by name. */
#include "rules/triggers.h"
#include "schema.h"

void avoid_read(struct parser *p, void *into, const struct tree *t)
{
    static const char *const all[] = {"known-bugs"};
    (void)into;
    if (t->kind != TREE_LIST) {
        p->s->avoids_known_bugs = value_choice(p, t, "`avoid`, unless it is a list", all, 1) == 0;
        return;
    }
    for (size_t i = 0; i < t->count; i++) {
        int trigger = value_choice(p, t->items[i], "`avoid`", bug_trigger_names, AVOID_COUNT);
        p->s->avoided |= trigger >= 0 ? UINT64_C(1) << trigger : 0;
    }
}

void avoid_schema(struct json *j)
{
    schema_words(j, "bug-trigger", bug_trigger_names, AVOID_COUNT);
}

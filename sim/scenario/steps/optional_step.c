#include "scenario/optional_step.h"

#include <string.h>

#include "scenario/tree.h"

#define KEY "optional"

static bool is_true(const struct step *step, const char *key)
{
    const struct tree *value = step->source != NULL ? tree_get(step->source, key) : NULL;
    return value != NULL && value->kind == TREE_SCALAR && strcmp(value->text, "true") == 0;
}

bool step_is_optional(const struct step *step)
{
    return is_true(step, KEY);
}

bool step_survives_heal(const struct step *step)
{
    return is_true(step, "survives-heal");
}

void step_set_optional(struct step *step, bool is_optional, struct mem *mem)
{
    const struct tree *source = step->source;
    struct tree *copy = tree_copy_map(source, mem);
    copy->keys[0] = tree_text(mem, source->at, KEY);
    copy->items[0] = tree_text(mem, source->at, is_optional ? "true" : "false");
    copy->count = 1;
    for (size_t i = 0; i < source->count; i++) {
        if (strcmp(source->keys[i]->text, KEY) != 0) {
            copy->keys[copy->count] = source->keys[i];
            copy->items[copy->count++] = source->items[i];
        }
    }
    step->source = copy;
}

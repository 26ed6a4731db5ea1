#include "runbook/runbook_states.h"

#include "base/macros.h"
#include "base/text.h"
#include "inputs/options.h"
#include "shipped/shipped.h"

static const struct start_state states[] = {
    {"empty", "3", NULL, 1, SCENARIO_MEMBERS_MAX},
    {"lost-member", "3", NULL, 3, SCENARIO_MEMBERS_MAX},
    {"lost-machine", "3", "1", 3, SCENARIO_MEMBERS_MAX},
    {"lost-quorum", "3", NULL, 2, SCENARIO_MEMBERS_MAX},
    {"lost-data", "3", NULL, 1, SCENARIO_MEMBERS_MAX},
    {"stall", "1", "1", 1, 1},
    {"full-quota", "3", NULL, 1, SCENARIO_MEMBERS_MAX},
};

int start_state_take(void *into, const char *value, struct messages *messages)
{
    for (size_t i = 0; i < COUNT(states); i++) {
        if (strcmp(states[i].name, value) == 0) {
            *(const struct start_state **)into = &states[i];
            return 0;
        }
    }
    return option_refuse("--from", "one of: " START_STATE_NAMES, value, messages);
}

const char *start_state_path(const struct start_state *state, struct mem *mem)
{
    return text_printf(mem, "%s/runbook-states/from-%s.yaml", shipped_directory(), state->name);
}

bool start_state_fits(const struct start_state *state, const struct scenario *machines,
                      struct messages *messages)
{
    if (machines->listed_count < state->members_min) {
        messages_error(messages, "--from %s needs at least %zu --members", state->name,
                       state->members_min);
        messages_blame(messages, "--members", 0);
    } else if (machines->listed_count > state->members_max) {
        messages_error(messages,
                       "--from %s takes only %zu in --members; name the other machines in --spares",
                       state->name, state->members_max);
        messages_blame(messages, "--members", 0);
    } else if (state->spares != NULL && machines->member_count == machines->listed_count) {
        messages_error(messages, "--from %s needs a machine in --spares", state->name);
        messages_blame(messages, "--spares", 0);
    } else {
        return true;
    }
    return false;
}

void start_state_rename(struct tree *t, const struct scenario *machines, struct mem *mem)
{
    const size_t indexes[] = {0, MIN((size_t)1, machines->member_count - 1),
                              machines->listed_count - 1};
    struct buf text = {.mem = mem};
    if (t->kind != TREE_SCALAR) {
        for (size_t i = 0; i < t->count; i++) {
            start_state_rename(t->items[i], machines, mem);
        }
        return;
    }
    for (const char *c = t->text; *c != '\0'; c++) {
        if (c[0] == 'n' && c[1] >= '1' && c[1] <= '3') {
            buf_add_str(&text, machines->members[indexes[*++c - '1']].name);
        } else {
            buf_add_u8(&text, (uint8_t)*c);
        }
    }
    *t = *tree_text(mem, t->at, buf_cstr(&text));
}

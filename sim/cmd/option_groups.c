#include "option_groups.h"

#include "base/assert.h"
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"

static const struct option_group groups[] = {
    {"the server under test",
     "--on --flag --config-file --tls --env --program --no-copied-flags --omitted-keys", NULL},
    {"applications and scripts",
     "--app --holds --canary --restartable --image --host-file --wait --date --root-password",
     NULL},
    {"runbooks", "--effect", &command_runbook},
    {"members that your own script starts", "--start-command --pre-stop --volume --restart --grace",
     NULL},
    {"Helm charts and Kubernetes manifests",
     "--render --manifest --replicas --upgrade-from --container --namespace --leave-out "
     "--generated",
     NULL},
};

const struct option_groups option_groups = {groups, COUNT(groups)};

/* Returns NULL for an option of the command's own. Each row of the table of inputs has a group. */
static const struct option_group *group_of(const struct command *command, const struct option *o)
{
    if (o->input == NULL || o->is_input) {
        return NULL;
    }
    ARRAY_EACH (group, option_groups) {
        for (struct slice names = slice_str(group->names); names.len > 0;) {
            if (slice_eq_str(text_word(&names), o->name)) {
                return group->owner == command ? NULL : group;
            }
        }
    }
    UNREACHABLE();
}

/* Appends the option with this name, or all of the group if the name is empty. */
static void add_options(struct option_list *list, const struct command *command,
                        const struct option_group *group, struct slice name)
{
    for (const struct option *o = command_options(command); o->name != NULL; o++) {
        if (o->text != NULL && group_of(command, o) == group &&
            (name.len == 0 || slice_eq_str(name, o->name))) {
            *ARRAY_PUSH(option_memory(), *list) = o;
        }
    }
}

struct option_list options_of_group(const struct command *command, const struct option_group *group)
{
    struct option_list list = {0};
    struct slice names = slice_str(group != NULL ? group->names : "");
    do {
        add_options(&list, command, group, text_word(&names));
    } while (names.len > 0);
    return list;
}

#include "scenario/target.h"

#include <string.h>

#include "base/text.h"

void target_add_options(const struct target *target, struct buf *out)
{
    if (target == NULL) {
        return;
    }
    buf_add_str(out, " --on ");
    text_shell_word(out, target->name);
    for (size_t i = 0; i < target->flags.count; i++) {
        buf_printf(out, " --flag %s=", target->flags.items[i].name);
        text_shell_word(out, target->flags.items[i].value);
    }
}

void target_add_id(const struct target *target, struct buf *out)
{
    if (target != NULL) {
        buf_printf(out, "+%s%s-%s", target->simulated ? "sim-" : "",
                   target->etcd ? "etcd" : "quorated", strchr(target->version, ' ') + 1);
    }
}

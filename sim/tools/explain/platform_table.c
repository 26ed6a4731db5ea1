/* Prints the table of abilities, for `quorate explain --platforms`. */
#include "explain/platform_table.h"

#include "base/json.h"
#include "base/text.h"

#define WHAT_COLUMNS 53
#define ITEM_COLUMNS 118 /* of a list in the manual */

void platform_table_text(struct buf *out)
{
    buf_printf(out, "%-*s", WHAT_COLUMNS, "--on");
    for (enum platform_kind p = 0; p < PLATFORM_KINDS; p++) {
        buf_printf(out, " %s", platform_names[p]);
    }
    for (enum ability a = 0; a < ABILITY_COUNT; a++) {
        buf_printf(out, "\n%-*s", WHAT_COLUMNS, abilities[a].what);
        for (enum platform_kind p = 0; p < PLATFORM_KINDS; p++) {
            buf_printf(out, " %*s", (int)strlen(platform_names[p]),
                       platform_can(p, a) ? "yes" : ".");
        }
    }
    buf_add_str(out, "\n");
}

void platform_table_markdown(struct buf *out)
{
    buf_add_str(out,
                "# Platforms\n\n"
                "`--on` chooses the platform. A scenario that needs something its platform lacks "
                "is rejected, with the line.\n"
                "Random faults of that kind are left out, and [rules](rules.md#preconditions) that "
                "need it are not checked.\n"
                "The run lists both, except for variants of a fault that `kinds` does not name.\n"
                "A fault that is left out is [a gap](verdicts.md#gaps-and-how-to-waive-them).\n\n"
                "| ability |");
    for (enum platform_kind p = 0; p < PLATFORM_KINDS; p++) {
        buf_printf(out, " `%s` |", platform_names[p]);
    }
    buf_add_str(out, "\n| --- |");
    for (enum platform_kind p = 0; p < PLATFORM_KINDS; p++) {
        buf_add_str(out, " --- |");
    }
    for (enum ability a = 0; a < ABILITY_COUNT; a++) {
        buf_printf(out, "\n| %s |", abilities[a].what);
        for (enum platform_kind p = 0; p < PLATFORM_KINDS; p++) {
            buf_add_str(out, platform_can(p, a) ? " yes |" : " |");
        }
    }
    buf_add_str(
        out,
        "\n\n"
        "A trigger needs an event that is visible, a flag needs a server that has it, and "
        "`--interactive` needs real time.\n"
        "On real processes, `power-off` and `disk` need seccomp, and packet-level faults need\n"
        "[network namespaces](../guides/compare.md#network-faults-on-real-processes).\n"
        "Other features are rejected with these messages:\n\n");
    for (enum ability a = 0; a < ABILITY_COUNT; a++) {
        if (abilities[a].refusal != NULL) {
            buf_add_str(out, "* ");
            text_wrap(out, abilities[a].refusal, 2, ITEM_COLUMNS);
        }
    }
}

void platform_table_json(struct buf *out)
{
    struct json j;
    json_init(&j, out);
    json_object(&j);
    json_key_array(&j, "abilities");
    for (enum ability a = 0; a < ABILITY_COUNT; a++) {
        json_object(&j);
        json_key_cstr(&j, "id", abilities[a].id);
        json_key_cstr(&j, "what", abilities[a].what);
        json_key_array(&j, "platforms");
        for (enum platform_kind p = 0; p < PLATFORM_KINDS; p++) {
            if (platform_can(p, a)) {
                json_cstr(&j, platform_names[p]);
            }
        }
        json_array_end(&j);
        json_object_end(&j);
    }
    json_array_end(&j);
    json_object_end(&j);
    buf_add_str(out, "\n");
}

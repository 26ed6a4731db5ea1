/* The part of the failure page that lists the calls of applications which may have caused it. */
#include "failure_history.h"

#define CALL_LINES 4

void page_suspects(struct scene *scene, struct buf *out)
{
    if (scene->suspects.count > 0) {
        buf_printf(out, "\n  risky calls, %s\n",
                   scene->origin.is_guess ? "the most likely cause first"
                                          : "which may be harmless");
    }
    for (size_t i = 0; i < scene->suspects.count; i++) {
        const struct suspect *suspect = &scene->suspects.items[i];
        const struct history h = history_of_suspect(scene, suspect);
        struct buf text = {.mem = scene->mem};
        buf_printf(&text, "%s %s", suspect->instance, suspect->why);
        page_text(buf_cstr(&text), 4, out);
        for (size_t k = 0; k < h.items.count; k++) {
            page_exchange(scene->journal, h.items.items[k].time_ns, h.items.items[k].text,
                          CALL_LINES, out);
        }
    }
}

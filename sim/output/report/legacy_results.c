#include "legacy_results.h"

#include "base/text.h"

struct slice earlier_cut_proviso(struct slice *objection)
{
    ptrdiff_t at = text_find(*objection, ", whatever ");
    struct slice proviso = slice_from(*objection, at >= 0 ? (size_t)at : objection->len);
    objection->len -= proviso.len;
    return proviso;
}

struct slice earlier_model_line(const char *reason)
{
    const char *at = strstr(reason, "\nmodel: ");
    return at != NULL ? slice_of(at + 1, strcspn(at + 1, "\n")) : slice_str("");
}

/* Returns the step that has made a fault of a link, or NULL. Steps that fire at one instant do so
 * in their order. */
static const struct step_row *link_step(const struct report *r, size_t fault)
{
    const struct fault_row *f = &r->faults.items[fault];
    size_t earlier = 0;
    for (size_t i = fault; i-- > 0 && r->faults.items[i].from_ns == f->from_ns;) {
        earlier += strcmp(r->faults.items[i].kind, "link") == 0;
    }
    for (size_t i = 0; i < r->steps.count; i++) {
        const struct step_row *s = &r->steps.items[i];
        if (s->fired_ns == f->from_ns && strncmp(s->title, "link ", 5) == 0 && earlier-- == 0) {
            return s;
        }
    }
    return NULL;
}

const char *earlier_link_label(const struct report *r, size_t fault)
{
    static const char *const effects[] = {", loss ",  ", duplicate ", ", reorder ",
                                          ", reset ", ", clients",    ", reset",
                                          ", hang",   ", delay ",     ", rate "};
    const struct step_row *step = NULL;
    const char *target = r->faults.items[fault].target;
    struct buf label = {.mem = r->mem};
    /* A recurring step records the time of only one of its faults, which have the same label. */
    for (size_t i = 0; i < r->faults.count && step == NULL; i++) {
        step = strcmp(r->faults.items[i].label, r->faults.items[fault].label) == 0 ? link_step(r, i)
                                                                                   : NULL;
    }
    for (size_t i = 0; step != NULL && i < sizeof(effects) / sizeof(effects[0]); i++) {
        const char *effect = strstr(step->title, effects[i]);
        if (effect != NULL) {
            const char *bar = strstr(target, " | ");
            buf_printf(&label, "%s: ", effect + strlen(", "));
            if (bar != NULL) {
                buf_printf(&label, "%.*s %s ", (int)(bar - target), target,
                           strstr(step->title, "<->") != NULL ? "<->" : "->");
            }
            buf_add_str(&label, bar != NULL ? bar + 3 : target);
            return buf_cstr(&label);
        }
    }
    buf_printf(&label, "link %s", target);
    return buf_cstr(&label);
}

#include "manifest/pod_fit.h"

#include "base/text.h"
#include "manifest/chart.h"
#include "scenario/pod_naming.h"

#define COLUMNS 98

/* Returns the size, or appends to `why` if the chart has none at which it can be tested. */
static size_t size_of_chart(const struct pod_commands *given, bool is_stored, struct buf *why)
{
    const char *refusal = NULL;
    const size_t own = chart_replicas(given->chart, &refusal);
    if (refusal != NULL) {
        buf_printf(why, "pass --replicas 1 if the chart is only for one pod; with %d, %s",
                   POD_REPLICAS_USUAL, refusal);
    } else if (given->replicas != 0 && own != given->replicas) {
        buf_printf(why, "--replicas is %llu, but the StatefulSet has `replicas: %zu`; %s",
                   (unsigned long long)given->replicas, own,
                   given->render != NULL
                       ? "the command of --render must set them to $QUORATE_REPLICAS; check the "
                         "name of the value, and put the command in single quotes"
                       : "leave out that option, or use --render");
    } else if (own == 0 || own > POD_REPLICAS_MAX) {
        buf_printf(why,
                   "the StatefulSet has `replicas: %zu`, but a chart is tested with 1 to %d pods; "
                   "render it with such a number",
                   own, POD_REPLICAS_MAX);
    } else if (!is_stored && given->replicas == 0 && own != POD_REPLICAS_USUAL &&
               given->render != NULL && strstr(given->render, "QUORATE_REPLICAS") != NULL) {
        buf_printf(why,
                   "the StatefulSet has `replicas: %zu` although $QUORATE_REPLICAS is %d; check "
                   "the name of the value in --render, or pass --replicas %zu",
                   own, POD_REPLICAS_USUAL, own);
    }
    return own;
}

/* The files of a campaign share the reason for a refusal, so `mistakes` gets it once. */
static bool size_pods(const struct pod_commands *given, bool is_stored, struct scenario **cases,
                      struct buf *mistakes)
{
    struct buf why = {.mem = mistakes->mem};
    size_t replicas = given->replicas != 0 ? (size_t)given->replicas : POD_REPLICAS_USUAL;
    if (given->chart != NULL) {
        replicas = size_of_chart(given, is_stored, &why);
    }
    if (why.len == 0) {
        return scenario_size_pods(cases, replicas, mistakes);
    }
    char *text = text_printf(why.mem, "quorate: %s", buf_cstr(&why));
    buf_clear(&why);
    text_wrap(&why, text, 2, COLUMNS);
    (void)text_add_once(mistakes, buf_cstr(&why));
    mem_free(why.mem, text);
    buf_fini(&why);
    return false;
}

static bool fit(const struct pod_commands *given, bool is_stored, struct scenario **cases,
                struct buf *mistakes)
{
    if (members_are_pods(given) && (*cases)->min_replicas != 0 &&
        !size_pods(given, is_stored, cases, mistakes)) {
        return false;
    }
    chart_name_pods(given->chart, cases);
    return true;
}

bool pod_fit(const struct pod_commands *given, struct scenario **cases, struct buf *mistakes)
{
    return fit(given, false, cases, mistakes);
}

bool pod_fit_stored(const struct pod_commands *given, struct scenario **cases, struct buf *mistakes)
{
    return fit(given, true, cases, mistakes);
}

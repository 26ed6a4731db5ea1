/* Gives the result those items of the original's `reaches` that its failing run still meets.
 * Without them, a changed program could pass the result in another situation. */
#include "anchors.h"
#include "base/assert.h"
#include "base/text.h"
#include "journal/journal.h"
#include "runner/moments.h"

struct event_text {
    size_t item; /* in the original */
    const char *text;
};

struct event_texts {
    ARRAY(struct event_text) list;
};

/* `reaches` is the last key of a written file. */
static void add_item(const char *item, struct buf *text)
{
    if (text_find(buf_slice(text), "\nreaches:\n") < 0) {
        witness_write((struct text_list){&item, 1}, text);
    } else {
        buf_printf(text, "  - %s\n", item);
    }
}

/* Returns NULL if the text names a step or member that the result has lost. */
static struct scenario *read_text(const struct shrink *shrink, const struct buf *text)
{
    struct scenario *s = NULL;
    struct buf mistakes = {.mem = text->mem};
    size_t wrong = 0;
    const char *path = shrink->path != NULL ? shrink->path : "shrunk";
    return scenario_parse(buf_slice(text), path, &s, &mistakes, &wrong) == 0 ? s : NULL;
}

/* Adds the item to both the text and the list, if the result can have it. */
static void try_item(const struct shrink *shrink, struct event_text event, struct buf *text,
                     struct event_texts *events)
{
    const size_t len = text->len;
    add_item(event.text, text);
    struct scenario *s = read_text(shrink, text);
    if (s != NULL) {
        *ARRAY_PUSH(text->mem, events->list) = event;
    } else {
        text->len = len;
    }
    scenario_free(s);
}

static const char *text_of(const struct scenario *s, struct reach_spec reach, struct mem *mem)
{
    struct buf text = {.mem = mem};
    scenario_write_reach(s, &reach, &text);
    return buf_cstr(&text);
}

/* Shrinking moves times and removes steps, so each item is also tried without its interval. */
static struct event_texts list_events(const struct shrink *shrink, const struct scenario *given,
                                      struct buf *text)
{
    struct event_texts events = {0};
    for (size_t i = 0; i < given->reach_count; i++) {
        struct reach_spec reach = given->reaches[i];
        if (reach.may_be_missed || reach.moment == REACH_AT_RANDOM_FAILPOINT) {
            continue;
        }
        const char *whole = text_of(given, reach, text->mem);
        if (text_find(buf_slice(&shrink->text), whole) >= 0) {
            continue;
        }
        try_item(shrink, (struct event_text){i, whole}, text, &events);
        reach.after = (struct point){.kind = POINT_ABSOLUTE};
        reach.has_before = false;
        try_item(shrink, (struct event_text){i, text_of(given, reach, text->mem)}, text, &events);
    }
    return events;
}

/* Runs `s`, whose last items are the events, and adds the first seen form of each to the result. */
static void keep_seen(struct shrinking *sh, const struct scenario *s, struct event_texts events)
{
    struct shrink *shrink = sh->shrink;
    const struct run_options options = attempt_options(sh, shrink->seed);
    struct run *run = run_new(s, &options);
    run_go(run);
    shrink->runs++;
    const enum reach *results = run_journal(run)->reaches;
    size_t kept = SIZE_MAX;
    for (size_t i = 0; i < events.list.count && results != NULL; i++) {
        const struct event_text *event = &events.list.items[i];
        if (results[s->reach_count - events.list.count + i] == REACH_SEEN && event->item != kept) {
            kept = event->item;
            add_item(event->text, &shrink->text);
            text_list_add(&shrink->durability.witness, text_copy(shrink->mem, event->text),
                          shrink->mem);
        }
    }
    run_free(run);
}

void given_events_add_to_result(struct shrinking *sh, const struct scenario *given)
{
    struct shrink *shrink = sh->shrink;
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
    struct buf text = {.mem = mem_pool_mem(pool)};
    buf_add_slice(&text, buf_slice(&shrink->text));
    const struct event_texts events = list_events(shrink, given, &text);
    if (events.list.count > 0) {
        struct scenario *s = read_text(shrink, &text);
        keep_seen(sh, s, events);
        scenario_free(s);
        buf_clear(&text);
        buf_add_slice(&text, buf_slice(&shrink->text));
        scenario_free(sh->best.s);
        sh->best.s = read_text(shrink, &text);
        ASSERT(sh->best.s != NULL);
        shrinking_offer(sh, (struct shrink_file){buf_slice(&text), shrink->now, shrink->seed});
    }
    mem_pool_free(pool);
}

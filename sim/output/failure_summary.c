/* Chooses the items of a failure's history that the last lines of its page repeat. */
#include "failure_history.h"

#define ITEM_LINES  2
#define PROOFS_MOST 3

struct choice {
    const struct history *h;
    uint8_t *lines; /* for each item: how many it gets; 0: it is not chosen */
    size_t room;
};

/* True if the item is, or is followed by, the end of an alarm well before the failure. */
static bool is_disarmed(const struct history *h, const struct history_item *item)
{
    for (; item < h->items.items + h->items.count && item->time_ns < h->scene->from_ns - SEC_NS;
         item++) {
        if (item->clue == CLUE_ALARMS && strstr(item->text.request, "DEACTIVATE") != NULL) {
            return true;
        }
    }
    return false;
}

/* False for the end of a fault, and for what is long past. */
static bool is_telling(const struct history *h, const struct history_item *item)
{
    static const char *const endings[] = {
        "step: start ",          "step: heal ",       "step: resume ",
        "step: skipped",         ": boot 1, term 0,", ": exits by itself",
        ": the lease has ended", "settle: ",          "op: ",
        ": AuthEnable as "};
    const char *text = item->text.request;
    if (item->clue == CLUE_FAILED || item->clue == CLUE_EARLIER) {
        return true;
    }
    /* A start with flags or another directory is more than the end of a fault. */
    bool is_plain =
        item->clue != CLUE_STEPS || (strstr(text, " --") == NULL && strstr(text, " with ") == NULL);
    for (size_t i = 0; i < sizeof(endings) / sizeof(endings[0]) && is_plain; i++) {
        const char *at = strstr(text, endings[i]);
        if (at != NULL && (at == text || endings[i][0] == ':')) {
            return false;
        }
    }
    if ((item->time_ns <= h->journal->zero_ns - (item->clue != CLUE_LEADERS) &&
         h->scene->from_ns >= h->journal->zero_ns) ||
        (item->clue == CLUE_ALARMS && is_disarmed(h, item))) {
        return false; /* the warm-up, or an alarm of the past */
    }
    bool lasts = item->clue == CLUE_VOTES || item->clue == CLUE_ALARMS ||
                 item->clue == CLUE_PERMISSIONS || item->clue == CLUE_DAMAGE ||
                 item->clue == CLUE_EPOCH ||
                 (item->clue == CLUE_MEMBERSHIP && h->scene->topic->clues[0] == CLUE_MEMBERSHIP);
    /* The line `seen` has the cause of a known bug. */
    bool is_known = h->scene->f->match.bug != NULL && h->scene->proof != NULL &&
                    h->scene->diverged.text == NULL;
    return lasts || item->time_ns >= h->scene->from_ns - (is_known ? 0 : RECENT_NS);
}

/* Chooses the newest item of a clue that is not chosen yet. Returns false if there is none, or no
 * room. */
static bool choose(struct choice *c, enum clue clue)
{
    const struct history *h = c->h;
    for (size_t i = h->items.count; i-- > 0 && c->room > 0;) {
        const struct history_item *item = &h->items.items[i];
        if (c->lines[i] == 0 && item->clue == clue && is_telling(h, item)) {
            struct buf text = {.mem = h->scene->mem};
            size_t most = ITEM_LINES + (clue == CLUE_FAILED || clue == CLUE_CLIENT);
            page_exchange(h->journal, item->time_ns, item->text, c->room < most ? c->room : most,
                          &text);
            c->lines[i] = (uint8_t)page_count_lines(buf_slice(&text));
            c->room -= c->lines[i];
            return true;
        }
    }
    return false;
}

static bool comes_in_series(enum clue clue)
{
    return clue == CLUE_LOG || clue == CLUE_ALARMS || clue == CLUE_VOTES || clue == CLUE_RENEWALS ||
           clue == CLUE_DAMAGE || clue == CLUE_CHANGES || clue == CLUE_STREAM ||
           clue == CLUE_CLIENT;
}

static void choose_faults(struct choice *c)
{
    bool any = choose(c, CLUE_STEPS);
    if (!choose(c, CLUE_IN_FORCE) && !any) {
        (void)choose(c, CLUE_OTHER_STEPS);
    }
}

static void choose_clues(struct choice *c)
{
    const struct scene *scene = c->h->scene;
    const enum clue *clues = scene->topic->clues;
    (void)choose(c, CLUE_EPOCH);
    if (scene->f->calls.client != NULL) {
        (void)choose(c, CLUE_CLIENT);
    }
    for (size_t k = 0; k < TOPIC_CLUES; k++) {
        if (clues[k] == CLUE_STEPS) {
            choose_faults(c);
        } else {
            (void)choose(c, clues[k]);
        }
        if (k < PROOFS_MOST) {
            (void)choose(c, CLUE_PROOF);
        }
    }
    for (size_t k = 0; k < TOPIC_CLUES; k++) {
        while ((clues[k] == CLUE_MEMBERSHIP || clues[k] == CLUE_STEPS
                    ? k == 0
                    : comes_in_series(clues[k])) &&
               choose(c, clues[k])) {
        }
    }
}

void history_summarize(const struct history *h)
{
    struct scene *scene = h->scene;
    size_t taken = page_count_lines(buf_slice(&scene->summary));
    struct choice c = {h, mem_zalloc(scene->mem, h->items.count, 1),
                       scene->summary_room > taken ? scene->summary_room - taken : 0};
    (void)choose(&c, CLUE_FAILED);
    (void)choose(&c, CLUE_EARLIER);
    if (!scene->diverged.explains) {
        choose_clues(&c);
    }
    for (size_t i = 0; i < h->items.count; i++) {
        if (c.lines[i] > 0) {
            page_exchange(h->journal, h->items.items[i].time_ns, h->items.items[i].text, c.lines[i],
                          &scene->summary);
        }
    }
}

/* The list of what led to a failure, while it is collected. */
#ifndef DIAGNOSIS_HISTORY_H
#define DIAGNOSIS_HISTORY_H

#include "scene.h"

/* What happened so long before the first call of a failure is seldom its cause. */
#define RECENT_NS        (10 * SEC_NS)

#define OPERATIONS_SHOWN 4

struct history_item {
    int64_t time_ns;
    enum clue clue;
    uint32_t order; /* of a call or message; other items come first, with 0 */
    size_t number;  /* items are added from the newest to the oldest */
    struct exchange_text text;
    bool routine; /* it gets no rank; a fault gets one of the last */
    bool disarms; /* it is a request to end an alarm */
    bool leads;   /* it ranks before the clues of the topic */
    /* As in struct past_event. */
    uint32_t call;
    uint32_t message;
    const struct record_line *line;
    const char *printed;
    bool is_in_timeline;
    bool is_first_step;
};

struct history {
    struct scene *scene;
    const struct journal *journal;
    ARRAY(struct history_item) items;
    uint8_t room[CLUE_COUNT]; /* how many more items each clue may have */
    struct subjects brief;    /* those of the scene, without values */
    struct buf text;
    struct buf left_out;
};

static inline bool history_wants(const struct history *h, enum clue clue, int64_t time_ns)
{
    return h->room[clue] > 0 && time_ns <= h->scene->time_ns;
}

/* history.c */
/* Adds the text that was written into `text`. */
struct history_item *history_note(struct history *h, enum clue clue, int64_t time_ns);
/* Notes that the list lacks so many things, such as "earlier steps". `whose` may be NULL. */
void history_leave_out(struct history *h, size_t count, const char *what, const char *whose);
/* Returns that text with the names of members in the place of their IDs, and empties it. */
const char *history_take_text(struct history *h);

/* history_steps.c; the other items have to be there already. */
void history_add_steps(struct history *h);

/* history_calls.c */
/* False for the calls that history_add_instances shows. */
bool history_is_of_cluster(const struct history *h, const struct call *call);
void history_add_calls(struct history *h);
/* True if the call has failed for lack of a user, a valid token or a permission. */
bool history_is_denied(const struct history *h, const struct call *call);
/* `mark` is a word such as "fails", or NULL. */
void history_add_call(struct history *h, uint32_t index, enum clue clue, const char *mark);
/* Returns what the call is to the failure if a checker or the search for a divergence has named it;
 * otherwise CLUE_END_OF_LIST. `told` gets the call in the proof, or NULL. */
enum clue history_role_of(const struct scene *scene, uint32_t index,
                          const struct contradicting_call **told);
/* Writes the client, "to" or "from", and the member. */
void history_write_sender(struct history *h, const struct call *call, const char *direction);

/* history_streams.c */
void history_add_streams(struct history *h);
struct history_item *history_add_message(struct history *h, const struct call_message *m,
                                         enum clue clue);

/* history_members.c */
void history_add_members(struct history *h);
/* Adds these members' lines of a recorded trace, as far as their clues have room. */
void history_add_lines(struct history *h, uint64_t members);
struct history_item *history_add_row(struct history *h, const struct row *row, enum clue clue);

/* history_instances.c */
void history_add_instances(struct history *h);

/* history_fates.c */
void history_add_fate(struct history *h, const struct instance_view *instance, int64_t until_ns);

/* history_messages.c */
void history_add_messages(struct history *h);

/* history_trace.c, for recorded runs */
void history_add_trace(struct history *h);
/* Returns the last line of this node and kind before another line; NULL: there is none. */
const struct record_line *history_line_before(const struct history *h,
                                              const struct record_line *line, uint32_t node,
                                              const char *kind);
/* Returns the first line after a time, or the end of the record. */
const struct record_line *history_line_after(const struct history *h, int64_t time_ns);

static inline bool is_line(const struct record_line *line, uint32_t node, const char *kind)
{
    return line->node == node && strcmp(line->kind, kind) == 0;
}

/* history_dials.c, for recorded runs */
void history_add_dials(struct history *h);

/* history_warnings.c, for recorded runs */
void history_add_repeated_warnings(struct history *h);

#endif

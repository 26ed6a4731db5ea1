/* How a scenario names the calls of applications, and the faults that hit one such call. */
#ifndef SCENARIO_APP_CALL_H
#define SCENARIO_APP_CALL_H

#include "base/slice.h"
#include "base/text_list.h"
#include "scenario/value.h"

/* As a method: one response of a watch that has events. */
#define APP_CALL_WATCH_EVENT   "WatchEvent"
#define CALL_PATTERN_BYTES_MAX 1024

/* A call is a unary request, one renewal of a lease, the creation of one watch, or a watch event.
 */
struct call_selector {
    bool has_from; /* false: all instances, and the command after `--` */
    struct who from;
    struct text_list methods; /* empty: all but APP_CALL_WATCH_EVENT */
    const char *key;          /* a pattern, see call_key_matches; NULL: the call needs no key */
    /* Of a Txn, as txn_operation returns it; NULL: any. `key` is then that of its first write. */
    const char *operation;
    bool has_succeeded; /* only the response to a Txn whose comparison was true counts */
    uint64_t nth;       /* from 1 */
};

enum call_fault {
    CALL_LOSE_REQUEST,
    CALL_LOSE_RESPONSE,
    CALL_DELAY_REQUEST,
    CALL_DELAY_RESPONSE,
    CALL_FAULTS
};

extern const char *const call_fault_keys[CALL_FAULTS];

static inline bool call_fault_hits_response(enum call_fault fault)
{
    return fault == CALL_LOSE_RESPONSE || fault == CALL_DELAY_RESPONSE;
}

static inline bool call_fault_is_delay(enum call_fault fault)
{
    return fault == CALL_DELAY_REQUEST || fault == CALL_DELAY_RESPONSE;
}

struct call_action {
    enum call_fault fault;
    struct call_selector call;
    int64_t within_ns; /* for how long the step waits for the call; 0: not given */
};

/* What an application has seen of a call. */
enum call_moment {
    CALL_SENT,
    CALL_SERVED,
    CALL_UNANSWERED /* it has ended with neither a success nor a rejection */
};

/* Appends the text of a key, which has \xNN for `*`, `\` and all bytes but printable ASCII. As a
 * pattern, that text matches only the key itself. */
void call_key_write(struct buf *out, struct slice key);
/* Returns the bytes of the character that is written as \xNN at the start of such a text; 0 if they
 * are no text, but a control character or not UTF-8. */
size_t call_key_character(struct slice text, uint8_t bytes[4]);
/* Appends such a text, or a pattern, with the visible characters of all scripts as they are. A
 * scenario reads the result as the same pattern. */
void call_key_show(struct buf *out, struct slice text);
/* In a pattern, `*` stands for any text without a slash, and `**` for any text. A pattern of more
 * than CALL_PATTERN_BYTES_MAX matches nothing. */
bool call_key_matches(const char *pattern, struct slice key_text);
/* Compares the method and the keys, which are texts of call_key_write separated by line feeds. */
bool call_selector_matches(const struct call_selector *s, const char *method, const char *keys);

#endif

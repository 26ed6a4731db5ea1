/* What an application must hold after the faults: the key `holds`, and the option --holds. */
#ifndef SCENARIO_HOLDINGS_H
#define SCENARIO_HOLDINGS_H

#include "scenario/app.h"

#define HOLDINGS_MAX       64   /* of one application's key, and of the option */
#define HOLDING_PREFIX_MAX 1024 /* bytes */
/* For a prefix in a file that has a comma. */
#define HOLDING_LIST_ADVICE "write several prefixes as [/a/, /b/], and a comma in a prefix as \\x2c"

enum holding_kind {
    HOLDING_LEASED,
    HOLDING_WATCH,
    HOLDING_MIRROR,
    HOLDING_KINDS
};

extern const char *const holding_kind_names[HOLDING_KINDS];

/* Follows the KIND of --holds. After the prefix, a role could be a part of that prefix. */
#define HOLDING_BY_LEADER "-by-leader"

struct holding {
    enum holding_kind kind;
    struct slice prefix;
    /* of the leased keys of all instances together, or of the instances that watch; 0: none */
    uint64_t count;
    bool allows_more;  /* the count is a minimum */
    bool is_of_leader; /* only an instance that leads needs the watch */
    bool is_joined;    /* in a suggestion: it stands for many longer prefixes */
};

/* False if each instance has to hold it by itself. */
static inline bool holding_is_shared(const struct holding *holding)
{
    return holding->count > 0 || holding->is_of_leader;
}

static inline bool holding_is_shared_watch(const struct holding *holding)
{
    return holding->kind != HOLDING_LEASED && holding_is_shared(holding);
}

/* Reads a value of --holds, [NAME.]KIND=PREFIX[=COUNT], where COUNT is N, N+ or `leader`. Returns
 * false if it is malformed. */
bool holding_parse(const char *text, struct slice *name, struct holding *holding, struct mem *mem);
/* Returns KIND=PREFIX[=COUNT] or KIND-by-leader=PREFIX, as holding_parse reads it. */
const char *holding_text(const struct holding *holding, struct mem *mem);
/* Returns a key or prefix with \xNN for the bytes that the option or a terminal would misread. */
const char *holding_key_text(struct slice key, struct mem *mem);
/* Append the list as options for a shell, or as the key `holds`. `name` may be NULL. */
void holdings_write_options(const struct holding_list *list, const char *name, struct buf *out);
void holdings_write_key(const struct holding_list *list, struct buf *out);

/* Returns the application that --holds means by this name; NULL: there is none. An empty name means
 * the only one, or else the one named `service`. */
const struct app_spec *holdings_owner(const struct scenario *s, struct slice name);
/* Returns what the scenario and the options together declare for an application. */
struct holding_list holdings_of(const struct scenario *s, const struct app_spec *app,
                                const struct app_commands *commands, struct mem *mem);
/* True if that has a `watch` or a `mirror`. */
bool holdings_have_watch(const struct scenario *s, const struct app_spec *app,
                         const struct app_commands *commands);
/* True if a group of `load` has `hold: watch`. */
bool scenario_load_holds_watch(const struct scenario *s);
/* Appends an error for each --holds that does not fit the scenario's applications, and returns
 * their number. If there is one, sets `first` to its position. */
size_t holdings_check_options(const struct app_commands *commands, const struct scenario *s,
                              struct position *first, struct buf *out);
/* True if they give different counts for one kind and prefix. */
bool holdings_contradict(const struct holding *a, const struct holding *b);

#endif

/* What a run was asked to do and has not done as written. The code that leaves something out writes
 * the entry, and every output shows the list beside the verdict. */
#ifndef JOURNAL_NOT_DONE_H
#define JOURNAL_NOT_DONE_H

#include "base/array.h"
#include "base/json.h"
#include "base/text_list.h"

struct flag;
struct journal;

enum not_done_kind {
    NOT_DONE_DROPPED,     /* a gap: a flag, setting or fault that the platform lacks */
    NOT_DONE_REPLACED,    /* an address or path of a configuration, for which a run has its own */
    NOT_DONE_NOT_DRAWN,   /* a random fault that a seed has picked in vain */
    NOT_DONE_RENAMED,     /* a flag that the server got in another spelling */
    NOT_DONE_LIMITED,     /* held back by a limit that the manual describes, as the disk budget */
    NOT_DONE_NO_MEMBER,   /* a fault that matched no member */
    NOT_DONE_NO_EFFECT,   /* a fault that was in force and never struck */
    NOT_DONE_OTHER_LINKS, /* a network fault whose words suggest other links than it has hit */
    NOT_DONE_UNREACHED,   /* a gap: an event of `reaches` that has not happened */
    NOT_DONE_SKIPPED      /* any other written step; it makes the run undecided */
};

struct not_done {
    enum not_done_kind kind;
    int line;         /* in the scenario; 0: it was asked elsewhere */
    const char *text; /* with the line */
    size_t count;
    const char *flag; /* the name of a dropped flag; otherwise NULL */
    bool is_disarmed; /* a failpoint that was not reached `within` its time */
};

/* Adds an entry and its caveat; equal ones are counted. The text is copied. It says in one line
 * what was not done and why, without times or IDs, because campaigns count the runs with equal
 * texts. That of NOT_DONE_DROPPED also says what to change. The result is valid until the next
 * entry. */
struct not_done *journal_not_done(struct journal *journal, enum not_done_kind kind, int line,
                                  const char *text);
/* Likewise, but if the user's input has made it optional, the caveat is no gap. */
struct not_done *journal_not_done_as(struct journal *journal, enum not_done_kind kind, int line,
                                     const char *text, bool is_optional);
/* Adds the entry for a flag that members do not get. `why` says so. Unless the flag is under
 * `optional-flags`, the entry is a gap, with the remedy for the place from which the flag comes. */
struct not_done *journal_drop_flag(struct journal *journal, const struct flag *flag,
                                   const char *why);
/* Adds entries for the keys and lines of --config-file that members do not get. */
void journal_omit_keys(struct journal *journal, struct text_list keys);
/* Returns the texts of all entries, each in a line. */
const char *not_done_lines(const struct journal *journal);
/* Writes the key "not_done" with the entries of the run. */
void not_done_json(const struct journal *journal, struct json *j);

/* How many runs have each entry. */
struct not_done_sum {
    const char *text;
    uint64_t runs;
};

struct not_done_sums {
    ARRAY(struct not_done_sum) list;
};

/* Counts the not_done_lines of a run; NULL: it has none. */
void not_done_sums_add(struct not_done_sums *sums, const char *lines, struct mem *mem);
/* True if both have the same texts in the same order. */
bool not_done_sums_agree(const struct not_done_sums *one, const struct not_done_sums *other);
/* Adds the runs of sums that agree with `into`, or fills an empty one. It borrows their texts. */
void not_done_sums_merge(struct not_done_sums *into, const struct not_done_sums *sums,
                         struct mem *mem);
/* Appends "TITLE3 runs: TEXT" for each entry, wrapped for a terminal. */
void not_done_sums_write(const struct not_done_sums *sums, const char *title, struct buf *out);
/* Writes an object for each entry into an open array. */
void not_done_sums_json(const struct not_done_sums *sums, const char *scenario, struct json *j);

#endif

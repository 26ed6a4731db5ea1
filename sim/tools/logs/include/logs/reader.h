/* Reads etcd's logs in one pass and with bounded memory: its text and JSON formats, also behind the
 * prefixes of journalctl, kubectl, Docker and Compose. A log can contain keys and values, so
 * nothing but numbers and the names of members enters an event. The module opens no file. */
#ifndef LOGS_READER_H
#define LOGS_READER_H

#include "base/array.h"
#include "base/err.h"
#include "base/slice.h"

#define LOG_SOURCES_MAX 32
#define LOG_MEMBERS_MAX 64
#define LOG_NOBODY      LOG_MEMBERS_MAX
/* Times count from 1970. That of a log without a time zone is taken for UTC. */
#define LOG_NO_TIME 0

struct tail_line {
    uint64_t number;
    int64_t time_ns;   /* its own, or that of the last line with one */
    struct slice text; /* without prefixes */
};

enum log_phase {
    LOG_RUNNING,  /* also at the beginning of a log */
    LOG_STARTING, /* until it has caught up with a leader */
    LOG_STOPPING,
    LOG_FAILED /* it has logged a fatal error */
};

/* What a line's time lacks, from the worst to the best. */
enum log_clock {
    LOG_CLOCK_NONE,
    LOG_CLOCK_YEARLESS,
    LOG_CLOCK_LOCAL,
    LOG_CLOCK_EXACT
};

/* The lines of one member in one file. */
struct log_source {
    const char *path;
    const char *label;     /* the host, pod or service in its prefix; "": it has none */
    char *name;            /* as etcd logs it; NULL: unknown */
    const char *directory; /* the member in whose directory the file is; NULL: none */
    uint64_t id;           /* 0: unknown */
    uint64_t lines;
    int64_t first_ns;
    int64_t last_ns;
    int64_t alive_ns; /* the last line that etcd itself wrote */
    enum log_clock clock;
    enum log_phase phase;
    bool is_current; /* the file's last line with its label is its own */
    uint64_t starts;
    bool has_lost_peer; /* since its last start */
    /* The following fields are private. */
    struct buf tail;
    size_t file;
    size_t member;
    size_t previous; /* the source whose time went back to this one's; SIZE_MAX: none */
    int start_stage;
    int64_t burst_ns;        /* the first of its lines in the last moment */
    int64_t before_burst_ns; /* the line before that one */
    int64_t zone_ns;         /* to add to a local time */
    int64_t year_ns;         /* to add to a time without a year */
    uint64_t voters;
    uint64_t promoted; /* the voters that its last configuration has added */
    bool knows_voters;
    bool logs_configurations; /* etcd 3.4 and later */
};

struct log_event;

/* It begins as zeros with `mem` and `now_ns`. The caller frees the memory as a whole. */
struct log_reader {
    struct mem *mem;
    int64_t now_ns; /* a date without a year is in the twelve months before it */
    /* Gets each line after it has changed its source; may be NULL. */
    void (*on_line)(struct log_reader *reader, const struct log_source *source, struct slice text);
    struct log_source sources[LOG_SOURCES_MAX];
    size_t source_count;
    bool overflowed;     /* there were too many sources or members */
    int64_t election_ns; /* the election timeout; 0: no log has it */
    int64_t cut_ns;      /* earlier events were dropped for lack of room */
    /* The following fields are private. */
    ARRAY(struct log_event) events;
    uint64_t ids[LOG_MEMBERS_MAX];
    size_t id_count;
    struct log_file {
        const char *path;
        const char *directory;
        size_t number;
        size_t source; /* of the last line */
        uint64_t lines;
        bool is_of_etcd;
        uint64_t forward_steps;
        uint64_t backward_steps;
        enum {
            LOG_UNDECIDED,
            LOG_UTF8,
            LOG_UTF16_LITTLE,
            LOG_UTF16_BIG
        } encoding;
        bool after_return; /* the last byte was a carriage return */
    } file;
    struct buf line;
    struct buf decoded;
    struct buf cleaned;
    struct buf unquoted;
};

/* Returns the percentage of the lines in the beginning of a file that look like those of a log. */
unsigned log_likeness(struct mem *mem, struct slice head);

/* Returns the time of a single line; LOG_NO_TIME: it has none with a zone. */
int64_t log_time_of(struct mem *mem, struct slice text);

/* `directory` may be NULL. Both texts have to outlive the reader. */
void log_begin_file(struct log_reader *r, const char *path, const char *directory);
/* Takes the next bytes of the file. All pieces but the last have an even length. */
void log_feed(struct log_reader *r, struct slice bytes);
/* Returns ERR_FORMAT, and appends the cause to `why`, if the file gives no events because of its
 * form. Its last lines can still be read, unless they are in reverse. */
int log_end_file(struct log_reader *r, struct buf *why) MUST_CHECK;

/* Returns the next of the last lines of a source, of which about a MiB is kept, or false at their
 * end. *at begins as 0. */
bool log_tail_next(const struct log_source *source, size_t *at, struct tail_line *line);

/* Returns the `characters` that follow the first of the labels that the line has, after the
 * punctuation of JSON or of etcd's text format; empty: there are none. */
struct slice log_value(struct slice line, const char *const *labels, const char *characters);
#define LOG_LABELS(...)     ((const char *const[]){__VA_ARGS__, NULL})
#define LOG_DIGITS          "0123456789"
#define LOG_HEX_DIGITS      LOG_DIGITS "abcdef"
#define LOG_NAME_CHARACTERS LOG_DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-_"

#endif

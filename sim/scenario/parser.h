/* Shared by the files of the parser: the scenario so far, the mistakes, and functions that read
 * values.
 *
 * A function that reads a value reports mistakes itself and returns whether the value is valid. The
 * caller continues with the next key in both cases, so that all mistakes are found. */
#ifndef SCENARIO_PARSER_H
#define SCENARIO_PARSER_H

#include "base/array.h"
#include "base/map.h"
#include "scenario/pod_naming.h"
#include "scenario/tree.h"
#include "scenario/written_keys.h"

/* An `if` of the file. */
struct condition {
    struct position at;
    bool expects; /* it belongs to an expectation, or to a step with one */
    bool held;    /* in some case that was read so far */
};

struct conditions {
    struct mem *mem;
    ARRAY(struct condition) list;
    struct map numbers; /* in `list`, from 1, by line and column */
};

/* What the cases of a file have in common. It is freed with the last of them. */
struct parsed_file {
    struct mem_pool *pool;
    size_t users;
    struct slice text;
    const struct tree *root;
    const struct expansion *vary;     /* its valid tables; NULL: they have not been read */
    struct written_keys written_keys; /* of all cases */
    struct shared_relay {
        struct slice text;
        const struct tree *steps;
    } relays[16];
    size_t relay_count;
};

struct parser {
    struct scenario *s;
    struct diagnostics *m;
    struct conditions *conditions; /* shared by all cases */
    struct mem *mem;
    /* index of the step that is being read; members added by earlier steps are known */
    size_t step;
    bool disk;                       /* true while the keys of `disk` are being read */
    int round;                       /* round of `repeat` to which labels refer; 0: the last one */
    struct parsed_file *file;        /* NULL: the text is only a step */
    uint64_t padding;                /* sum of `bytes` in all `calls` so far */
    uint64_t abbreviated;            /* bytes that the abbreviation of those paddings has saved */
    bool no_members;                 /* true with `members: []` */
    const struct pod_naming *naming; /* NULL: pods keep their names */
    const struct scenario *unnamed;  /* with `naming`: the case as the file has it */
    size_t replicas;                 /* for `members: replicas`; 0: not given */
};

/* Reads a case again, with these values for the parser. Returns NULL if it has mistakes now, and
 * appends them unless `mistakes` is NULL. */
struct scenario *parse_again(const struct scenario *s, const struct pod_naming *naming,
                             size_t replicas, struct buf *mistakes);
/* Returns a copy of the tree with the names of p->naming. */
struct tree *pods_rename(const struct parser *p, const struct tree *t);

/* The type of a field chooses the function that reads its value. */
enum plain_kind {
    PLAIN_BOOL,     /* bool */
    PLAIN_DURATION, /* int64_t */
    PLAIN_PERCENT,  /* uint32_t */
    PLAIN_NUMBER,   /* uint64_t */
    PLAIN_TEXT,     /* const char * */
    PLAIN_TEXTS,    /* struct text_list */
    PLAIN_WHOS,     /* struct who_list */
    PLAIN_COMPARE   /* struct compare */
};

/* A key that a map in the file may have, and how its value is read. */
struct key_rule {
    const char *name;
    void (*read)(struct parser *p, void *into, const struct tree *value); /* NULL: see `plain` */
    const char *form; /* of the value, see schema.h; NULL: `read` only says where the key belongs */
    const char *text; /* what an editor shows for the key */
    struct {
        enum plain_kind kind;
        void *(*part)(void *into, const struct tree *value); /* finds the struct; NULL: `into` */
        size_t offset;
        uint64_t low;
        uint64_t high;
    } plain;
};

/* These stand in place of `read` if a key only sets one field:
 *
 *   {"pause", IN(struct load_spec, retry_pause_ns), "duration", "Time between attempts"}
 *   {"bits", NUMBER(IN(struct disk_fault, bytes), 1, 1000), "1..1000", "How many flip"} */
#define IN(type, field) IN_PART(NULL, type, field)
/* clang-format off */
#define IN_PART(finder, type, field)                                                           \
    .plain.kind = _Generic(((type *)0)->field,                                                 \
        bool: PLAIN_BOOL, int64_t: PLAIN_DURATION, uint32_t: PLAIN_PERCENT,                    \
        uint64_t: PLAIN_NUMBER, const char *: PLAIN_TEXT, struct text_list: PLAIN_TEXTS,       \
        struct who_list: PLAIN_WHOS, struct compare: PLAIN_COMPARE),                           \
    .plain.part = (finder), .plain.offset = offsetof(type, field), .read = NULL
/* clang-format on */
#define NUMBER(place, least, most) .plain.low = (least), .plain.high = (most), place

/* Reads a map: calls the function of each key in the order of the file, and reports unknown keys.
 * `what` names the map in messages, such as "a step". Returns
 * false if t is not a map. */
bool map_read(struct parser *p, const struct tree *t, const char *what,
              const struct key_rule *rules, size_t count, void *into);
#define MAP_READ(p, t, what, rules, into) \
    map_read((p), (t), (what), (rules), sizeof(rules) / sizeof((rules)[0]), (into))

/* Does nothing. It is for keys that are read after their map, once the names that they use are
 * known. */
void read_later(struct parser *p, void *into, const struct tree *t);

/* The maps for whose unknown keys hints.c knows the right forms. */
enum map_kind {
    MAP_OTHER,
    MAP_SCENARIO,
    MAP_APPLICATION,
    MAP_MEMBER,
    MAP_STEP,
    MAP_DISK,
    MAP_LOAD,
    MAP_MIX,
    MAP_RESULT,
    MAP_EXPECTATION
};

struct map_role {
    const char *what; /* as in map_read */
    enum map_kind kind;
};

/* Like map_read, with hints for unknown keys. */
bool map_read_as(struct parser *p, const struct tree *t, struct map_role role,
                 const struct key_rule *rules, size_t count, void *into);
#define MAP_READ_AS(p, t, role, rules, into) \
    map_read_as((p), (t), (role), (rules), sizeof(rules) / sizeof((rules)[0]), (into))

/* hints.c: returns advice for the key `index` of the map `t`, which does not belong there;
 * NULL: there is none. */
const char *key_hint(enum map_kind map, const struct tree *t, size_t index);

/* Returns a list of the keys' names for messages, such as "loss, delay or rate", with the word
 * `last` before the last one. Lives as long as the parser's memory. */
const char *key_names(struct parser *p, const struct key_rule *rules, size_t count,
                      const char *last);

/* values.c: functions that read one value -------------------------------------------------------*/

/* Reads text that is not empty. `what` names the value in messages, such as "`at`". */
bool value_text(struct parser *p, const struct tree *t, const char *what, const char **out);
/* Like value_text, but the text may be empty if it is quoted. */
bool value_any_text(struct parser *p, const struct tree *t, const char *what, const char **out);
bool value_texts(struct parser *p, const struct tree *t, const char *what, struct text_list *out);
bool value_bool(struct parser *p, const struct tree *t, const char *what, bool *out);
/* Reads a duration, which must not be negative. */
bool value_duration(struct parser *p, const struct tree *t, const char *what, int64_t *out);
/* Reads a part of a scalar, `len` bytes from offset `from`, as a duration. */
bool duration_at(struct parser *p, const struct tree *t, size_t from, size_t len, const char *what,
                 int64_t *out);
/* Reads a condition for a number: "5", "== 5" or ">= 5". If `unit` is not 0, this character may
 * follow the number, such as '%'. */
bool value_compare(struct parser *p, const struct tree *t, const char *what, char unit,
                   struct compare *out);
/* Reads a percentage such as "10%" or "0.5%". Sets *ppm to the share in millionths. */
bool value_percent(struct parser *p, const struct tree *t, const char *what, uint32_t *ppm);
/* Reads a number with at most `places` decimal places. Sets *out to the number times 10^places. */
bool fixed_point_read(const char *text, size_t len, int places, uint64_t *out);
/* Reads a part of a scalar as a size: "100", "4KiB", "1.5MB" or "4Mbit". */
bool value_bytes(struct parser *p, const struct tree *t, size_t from, size_t len, const char *what,
                 uint64_t *out);
/* Reads a range of durations: "1s..3s" or "<= 3s"; with `exact` also a single one: "1s". */
bool value_range(struct parser *p, const struct tree *t, const char *what, bool exact,
                 struct range *out);
/* Like value_range, but also accepts a single duration, and sets two numbers. */
bool value_span(struct parser *p, const struct tree *t, const char *what, int64_t *low_ns,
                int64_t *high_ns);
/* Reads a whole number from low to high. */
bool value_number(struct parser *p, const struct tree *t, const char *what, uint64_t low,
                  uint64_t high, uint64_t *out);
/* Reads a rate such as "100KiB/s" or "4Mbit/s". */
bool value_rate(struct parser *p, const struct tree *t, uint64_t *bytes_per_second);
/* Returns the index in `names` of the name that t contains. If it contains none of them, reports a
 * mistake and returns -1. */
int value_choice(struct parser *p, const struct tree *t, const char *what, const char *const *names,
                 size_t count);
/* Reads a part of a scalar as a point in time: "2s", "added", "added + 2s" or "cut.end - 1s". Only
 * labels of steps before the index `limit` are known. */
bool value_point(struct parser *p, const struct tree *t, size_t from, size_t len, size_t limit,
                 struct point *out);
void unknown_word(struct parser *p, struct position at, const char *kind, const char *word,
                  const char *const *candidates, size_t count);
/* Returns a copy of the text without blanks at its ends. */
const char *text_trimmed(struct parser *p, const char *text, size_t len);

/* selectors.c: which members are meant, such as "n1", "leader" or a site; value_whos also reads a
 * list */
bool value_who(struct parser *p, const struct tree *t, struct who *out);
bool value_whos(struct parser *p, const struct tree *t, struct who_list *out);
bool who_at(struct parser *p, const char *word, struct position at, struct who *out);
/* True if the word is a role or a site, and not the name of a member. */
bool is_selector(const struct scenario *s, const char *word);
/* True if `who` is one member by its name. A site is first replaced by its first member. */
bool who_is_named(const struct scenario *s, struct who *who);
/* Returns the names of all known members for messages, such as "a, b, c". Lives as long as the
 * parser's memory. */
const char *known_members(struct parser *p);
/* Appends a reference to members to a list, which is allocated in the scenario's memory. */
void who_add(struct parser *p, struct who_list *list, struct who who);

/* apps.c */
void apps_read(struct parser *p, const struct tree *t);
/* These two are called when all members are known. */
void apps_read_endpoints(struct parser *p, const struct tree *apps);
void apps_check_names(struct parser *p);
/* Reports what a scenario with `members: []` cannot have. */
void apps_check_alone(struct parser *p, const struct tree *root);
#define NEEDS_MEMBERS_TEXT "needs members, and `members` is empty"
/* Reports a pattern that is no regular expression, or too large. */
void pattern_check(struct parser *p, const char *pattern, struct position at, const char *what);

/* instances.c */
/* Like who_at and value_whos, but they also accept instances of applications. */
bool host_at(struct parser *p, const char *word, struct position at, struct who *out);
bool value_hosts(struct parser *p, const struct tree *t, struct who_list *out);

/* app_calls.c: the parts of a call of an application */
bool call_sender_at(struct parser *p, const char *word, struct position at,
                    struct call_selector *s);
bool call_method_at(struct parser *p, const char *word, struct position at);
bool call_pattern_at(struct parser *p, struct slice text, struct position at,
                     struct call_selector *s);
/* Reports parts that cannot match any request, or with `is_of_response` any response. */
bool call_selector_check(struct parser *p, const struct call_selector *s, bool is_of_response,
                         struct position at);
void call_step_title(const struct scenario *s, const struct call_action *a, struct buf *title);

/* link_ends.c */
/* These two also accept words for machines, and with `control` the command after `--`. */
bool link_end_at(struct parser *p, const char *word, struct position at, struct who *out);
bool value_link_ends(struct parser *p, const struct tree *t, struct who_list *out);
/* Returns the word for machines that is equal or similar to this one; NULL: none. */
const char *machines_word_like(const char *word);
void link_ends_check(struct parser *p, const struct action *a);

/* etcd_tools.c; `into` is a struct app_spec. */
void tool_read(struct parser *p, void *into, const struct tree *t);
void tool_read_commands(struct parser *p, void *into, const struct tree *t);
/* Rejects the keys of the application `t` that do not fit its tool. */
void tool_read_options(struct parser *p, void *into, const struct tree *t);
void tool_read_user(struct parser *p, void *into, const struct tree *t);
void tool_check(struct parser *p, const struct app_spec *app, const struct tree *t);
/* True for an application that is a proxy, or for one of its instances. */
bool who_is_proxy(const struct scenario *s, const struct who *who);
/* Returns the index of the application with whose name the word begins; -1: there is none. */
int app_named_by(const struct scenario *s, const char *word);
/* Reports a mistake and returns false if the application has no `leads`. */
bool app_has_leaders(struct parser *p, size_t app, struct position at);
/* Puts the instances that the name means into the site. Returns false if it means none. */
bool instances_place(struct parser *p, const struct tree *name, size_t site);
/* Reports what a step cannot do to the instances that it names. */
void instances_check_step(struct parser *p, const struct step *step);

/* delays.c: sets known_delay_ns, when all steps were read */
void known_delay_find(struct scenario *s);

/* sites.c */
void sites_read(struct parser *p, const struct tree *t);
/* Sets the site of a member that has become known. */
void site_place(struct parser *p, struct member_spec *m);
/* Checks the members of `sites`. To be called when all members are known. */
void sites_check(struct parser *p, const struct tree *t);
void round_trips_read(struct parser *p, const struct tree *t);
/* Returns the index of the site; -1: there is none. site_at reports that as a mistake. */
int site_find(const struct scenario *s, const char *name);
bool site_at(struct parser *p, const char *name, struct position at, size_t *site);

/* command_words.c: splits a command into words as a POSIX shell does, with quotes and backslashes.
 * Only
 * ${MEMBER.id}, ${MEMBER.peer} and ${MEMBER.client} are expanded, also inside double quotes. */
bool words_split(struct parser *p, const struct tree *t, struct word **words, size_t *count);
/* Reads the whole scalar as one word of a command, for commands that are given as a list. */
bool word_plain(struct parser *p, const struct tree *t, struct word *word);
/* Returns a line from which words_split reads the words of this `ctl` step. */
const char *words_as_line(const struct scenario *s, const struct ctl_action *ctl, struct mem *mem);

/* results.c: placeholders such as ${grant.lease} */
/* Returns the index of the last step above with this label; SIZE_MAX: none. */
size_t step_labelled(const struct parser *p, const char *label);
/* Adds the placeholder with this text between its braces to the step that is being read. Returns
 * NULL if it is none of them, such as ${n1.id}. */
struct result_use *result_read(struct parser *p, const char *inside, struct position at);
/* Adds all of them in a scalar. */
void results_read(struct parser *p, const struct tree *t);
/* The same for expected output, in which one without a step's label is plain text. */
void results_read_known(struct parser *p, const struct tree *t);

/* placeholders.c */
/* Returns the text with the URLs of members filled in, and reports every other placeholder. With
 * `ids`, ${MEMBER.id} is accepted too, and the result only serves this check. */
const char *placeholders_fill(struct parser *p, const char *text, struct position at,
                              const char *what, bool ids);
/* Does so for all flags. To be called when all members are known. */
void placeholders_fill_flags(struct parser *p);

/* predicate.c: conditions of steps */
const struct predicate *predicate_read(struct parser *p, const struct tree *t);

/* flags.c */
void flags_read(struct parser *p, struct flag_list *list, const struct tree *t, bool of_start);

/* members.c */
void members_read(struct parser *p, const struct tree *t);
/* Adds the member of the command `member add NAME --peer-urls=URL` to the known members. */
void member_announce(struct parser *p, const struct tree *t, const struct ctl_action *ctl,
                     const char *name);
/* Reports a mistake and returns false if the name has other characters than letters, digits, `-`
 * and
 * `_`, or a wrong length. */
bool name_is_word(struct parser *p, const char *name, struct position at);
int member_spec_find(const struct scenario *s, const char *name);

/* Reads `spares`, machines for members that steps may add later, or `learners`. */
void spares_read(struct parser *p, const struct tree *t, bool learners);
/* Checks that the warm-up can add the learners. */
void learners_check(struct parser *p);

/* recorded_run.c: keys that recorded runs have */
void origin_read(struct parser *p, void *into, const struct tree *t);
/* Reads `learners` of `from` (NULL: the file has none), when all members are known. */
void origin_read_learners(struct parser *p, const struct tree *from);
void data_read(struct parser *p, void *into, const struct tree *t); /* in data.c */
void checkpoint_read(struct parser *p, const struct tree *t);       /* in checkpoint.c */
void machines_read(struct parser *p, void *into, const struct tree *t);
void requests_read(struct parser *p, void *into, const struct tree *t);

/* To be called for a member that a `start` names. Returns false if it has no address of its own. A
 * member that is added with an IPv6 address runs only after such a step, so that a scenario without
 * one can use every platform. */
bool member_allow_start(struct parser *p, size_t member);
/* True if the text is an IPv4 address. */
bool is_ipv4(const char *host);
/* True also for an IPv6 address in its shortest form, such as fd00::1. The simulator compares
 * addresses as texts. */
bool is_address(const char *host);

/* dns.c: records of the name server */
void dns_read(struct parser *p, struct dns_list *list, const struct tree *t);
void dns_title(const struct dns_list *list, struct buf *title);

/* load.c: clients */
/* Writes a rule for each kind of request. It accepts the key, whose value the caller reads.
 * `recorded` selects the descriptions for `requests` instead of those for `mix`. */
void load_op_rules(struct key_rule *rules, const char *form, bool recorded);
void load_read(struct parser *p, const struct tree *t);
/* Returns the index of the group with this name; -1: there is none. */
int load_find(const struct scenario *s, const char *name);

/* swarm.c */
void pods_read(struct parser *p, void *into, const struct tree *t);
void swarm_read(struct parser *p, void *into, const struct tree *t);
void configuration_read(struct parser *p, void *into, const struct tree *t);
void avoid_read(struct parser *p, void *into, const struct tree *t);

/* nemesis.c: random faults */
void nemesis_read(struct parser *p, const struct tree *t);
/* Gives the scenario every kind of random fault with all variants and aims, and the walk. */
void nemesis_allow_all(struct parser *p, struct position at);
void nemesis_hits_read(struct parser *p, struct nemesis_spec *spec, const struct tree *t);

/* network.c: partitions and link faults */
void partition_read(struct parser *p, struct action *a, const struct tree *t);
/* Reads two groups of members: `n1 -> n2`, or `n1 <-> n2`, which sets link.both. */
void arrow_read(struct parser *p, struct action *a, const struct tree *t, const char *what);
/* The keys of a step that describe the fault of a `link` action. */
/* The last key, `clients`, says whose links are affected; the others say what is wrong. */
extern const struct key_rule link_keys[];
extern const size_t link_key_count;
void link_title(const struct link_action *link, struct buf *title);

/* disk.c: reads and checks the map of `disk`. */
void disk_action_read(struct parser *p, struct action *a, const struct tree *t);
/* True if the action has a fault that stays in force until it is ended. */
bool disk_action_lasts(const struct disk_action *disk);
void disk_fault_title(const struct disk_fault *fault, struct buf *title);

/* machine.c: the keys of `clock` and `cpu`; the first one is `member`. */
extern const struct key_rule clock_keys[];
extern const size_t clock_key_count;
extern const struct key_rule cpu_keys[];
extern const size_t cpu_key_count;
/* True if the action has an effect that stays in force until it is ended. */
bool clock_action_lasts(const struct clock_action *clock);
bool clock_action_is_empty(const struct clock_action *clock);
void machine_title(const struct action *a, struct buf *title);

/* tls.c */
void tls_read(struct parser *p, void *into, const struct tree *t);
void tls_title(const struct scenario *s, const struct action *a, struct buf *title);

/* names.c: functions that add a parameter of a fault to the title of a step. They add nothing if
 * its value is 0. */
/* Adds a share, such as ", loss 10%". */
void title_share(struct buf *title, const char *name, uint32_t ppm);
/* Adds `name`, which includes its separator, and a range such as "1ms..2ms". */
void title_span(struct buf *title, const char *name, int64_t low_ns, int64_t high_ns);

/* steps.c, expects.c: the timeline and the expectations */
struct expansion;
void timeline_read(struct parser *p, struct expansion *e, const struct tree *t);
void step_expect_read(struct parser *p, struct step_expect *e, const struct tree *t,
                      enum action_kind action);
void expects_read(struct parser *p, struct expansion *e, const struct tree *t);

/* stated_platform.c; to be called after `needs` was read */
void stated_platform_read(struct parser *p, const struct tree *t);

/* needs.c */
void needs_read(struct parser *p, void *into, const struct tree *t);

/* hosts.c */
void hosts_read(struct parser *p, void *into, const struct tree *t);

/* runbook.c */
void runbook_read(struct parser *p, void *into, const struct tree *t);
/* Gives the scenario of a runbook its default for `until`. */
void runbook_complete(struct parser *p);
/* runbook_effect_key.c: to be called when all members are known. */
void runbook_effect_read(struct parser *p, const struct tree *t);
/* flags.c: returns election-timeout also for --election-timeout, election_timeout and
 * ETCD_ELECTION_TIMEOUT. */
const char *flag_usual_name(const char *text, struct mem *mem);
void runbook_title(const struct runbook_action *a, struct buf *title);

#endif

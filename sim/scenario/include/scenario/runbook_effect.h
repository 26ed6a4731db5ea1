/* The purpose of a runbook, as --effect or the key `effect` states it. What it names has to be true
 * of every member afterwards, and nothing else may change.
 *
 * Options, scenarios and results files keep it as texts: each is NAME=VALUE, or `none`. */
#ifndef SCENARIO_RUNBOOK_EFFECT_H
#define SCENARIO_RUNBOOK_EFFECT_H

#include "base/array.h"
#include "scenario/scenario.h"

#define EFFECT_TEXTS_MAX   256
#define EFFECT_TEXT_BYTES  4096
#define EFFECT_NO_CHANGE   "none"
#define EFFECT_ON_OPERATOR "operator" /* in place of a member's name in the place of a backup */

enum certificate_kind {
    CERTIFICATE_CLIENT,
    CERTIFICATE_PEER,
    CERTIFICATE_PEER_CLIENT, /* a separate one, with which a member dials its peers */
    CERTIFICATE_CLIENT_CA,
    CERTIFICATE_PEER_CA,
    CERTIFICATE_KINDS
};

/* As effects and the states of a cluster name them. */
extern const char *const certificate_kind_names[CERTIFICATE_KINDS];

struct effect_setting {
    const char *name;  /* of a setting (etcd_settings.h), or "peer-urls" or "client-urls" */
    const char *value; /* a `*` in it stands for any text */
    bool is_of_member_list;
};

struct backup_place {
    const char *text; /* as it was given */
    const char *path; /* of a file or directory, or a pattern; NULL: any */
    bool is_anywhere; /* on any machine */
    size_t member;    /* otherwise on this one; SIZE_MAX: the operator's */
};

/* Sets of members have bit i for member i. */
struct runbook_effect {
    bool is_stated; /* false: the runbook may change anything */
    bool is_none;
    const char *version; /* such as "3.5" or "3.5.30"; NULL: not named */
    uint64_t added;
    uint64_t removed;
    uint64_t learners;
    ARRAY(const char *) joining; /* the names in `add` and `learner`, also without a scenario */
    uint64_t voters;             /* their number; 0: not named */
    ARRAY(struct effect_setting) settings;
    /* Sets of enum certificate_kind. The first have to be new. Of the second, those have to be new
     * that a member has. */
    unsigned certificates;
    unsigned certificates_in_use;
    ARRAY(struct backup_place) backups;
    ARRAY(const char *) key_prefixes;
    bool lets_revision_go_back;
    bool lets_auth_change;
};

/* Reads the texts. With `s` NULL, it does not look up the names of members. Returns NULL, or a
 * sentence about the first mistake; *at is then the index of its text. */
const char *runbook_effect_parse(struct text_list texts, const struct scenario *s, struct mem *mem,
                                 struct runbook_effect *effect, size_t *at);
/* Returns the machine with this name, address or host name; SIZE_MAX: there is none. */
size_t runbook_effect_machine(const struct scenario *s, const char *word);
/* True if an effect can have this name. */
bool runbook_effect_has_name(struct slice name);
/* True if commas separate several values of this name, as in add=n4,n5. */
bool runbook_effect_takes_list(struct slice name);
/* True if the text fits the pattern, in which `*` stands for any text and `\xNN` for that byte. */
bool runbook_effect_matches(const char *pattern, const char *text);

/* runbook_effect_key.c */
/* Returns the texts of --effect, or without that option those of the scenario. */
struct text_list runbook_effect_texts(const struct scenario *s, const struct app_commands *apps);
/* Returns the value of a name in YAML as its text has it, so a list with commas; NULL: it is
 * neither a text nor a list of texts. */
struct tree;
const char *runbook_effect_value(const struct tree *t, struct mem *mem);
/* Returns a sentence about a key of `effect` that has no value in YAML. */
const char *runbook_effect_lacks_value(const char *key, struct mem *mem);
/* Appends the texts as the value of the key `effect`. */
void runbook_effect_write(struct text_list texts, struct buf *out);
/* Returns why --effect does not suit the scenario, and sets *at as above; NULL: it does. */
const char *runbook_effect_refusal(const struct app_commands *apps, const struct scenario *s,
                                   struct mem *mem, size_t *at);

#endif

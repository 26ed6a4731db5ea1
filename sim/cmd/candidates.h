/* The words with which a shell can complete the value of an option, or an operand. */
#ifndef CMD_CANDIDATES_H
#define CMD_CANDIDATES_H

#include "base/slice.h"

struct candidates {
    const char *typed; /* the beginning of the word */
    struct buf lines;  /* one for each candidate: the word, and perhaps a tab and a description */
    bool files;        /* the word can also be a path */
};

/* Adds the word if it begins with what was typed. `text` describes it, and may be NULL. */
void candidates_add(struct candidates *c, const char *word, const char *text);
/* Adds each of the words, which are separated by spaces. */
void candidates_add_words(struct candidates *c, const char *words);
/* Adds what a placeholder of --help stands for, such as PLATFORM or SCENARIO|DIR... */
void candidates_of_placeholder(struct candidates *c, const char *placeholder);

/* For `complete` in the tables of commands and options. */
void candidates_of_campaigns(struct candidates *c);
void candidates_of_scenarios(struct candidates *c);
void candidates_of_methods(struct candidates *c);
void candidates_of_rules_and_bugs(struct candidates *c);

#endif

/* What the files of sim/rules share. */
#ifndef RULES_IMPL_H
#define RULES_IMPL_H

#include "base/json.h"
#include "base/text.h"
#include "rules/table.h"

#define LINE_COLUMNS 100

/* True for the first rule of each subject. */
static inline bool begins_subject(size_t rule)
{
    return rule == 0 || strcmp(rule_at(rule)->subject, rule_at(rule - 1)->subject) != 0;
}

/* Appends a comma and a blank unless the list is empty. */
static inline void list_next(struct buf *list)
{
    buf_add_str(list, text_comma(list->len));
}

static inline void json_text(struct json *j, const char *key, const char *text)
{
    json_key_cstr(j, key, text);
}

static inline void json_number(struct json *j, const char *key, uint64_t number)
{
    json_key_u64(j, key, number);
}

/* names.c */
/* Writes the names of a set of preconditions as an array. */
void json_needs(struct json *j, const char *key, unsigned needs);
/* Writes the IDs of the rules that list the exemption, under the key "rules". */
void json_rules_of(struct json *j, size_t exemption);

#endif

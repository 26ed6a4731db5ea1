#define _DEFAULT_SOURCE
#include "explain/symptoms.h"

#include <ctype.h>
#include <stdlib.h>

#include "base/json.h"
#include "base/sort.h"
#include "base/text.h"
#include "campaign/campaign.h"
#include "messages/user_files.h"
#include "output/output.h"
#include "shipped/shipped.h"

#define PART_MIN     7 /* a shorter part of a symptom says too little */
#define WIDTH        100
#define CAUSE_SCORE  1000
#define ANSWERS_TOLD 3 /* of further questions only the names are shown */

struct match {
    struct scenario *s;
    const char *name;
    const char *symptom;
    size_t score;
};

struct matches {
    struct match *items;
    size_t count;
    size_t cap;
};

/* Returns the words in small letters, with a blank before and after each. Clients and logs quote
 * and wrap the same message differently. */
static const char *words_of(struct slice text, struct mem *mem)
{
    struct buf words = {.mem = mem};
    buf_add_u8(&words, ' ');
    for (size_t i = 0; i <= text.len; i++) {
        if (i < text.len && isalnum(text.ptr[i])) {
            buf_add_u8(&words, (uint8_t)tolower(text.ptr[i]));
        } else if (words.ptr[words.len - 1] != ' ') {
            buf_add_u8(&words, ' ');
        }
    }
    return buf_cstr(&words);
}

/* A longer symptom says more than a shorter one, and a whole one more than a part. etcd logs an
 * error about a certificate within its message about the connection, so that error comes first. */
static size_t score_of(const char *words, const char *symptom)
{
    if (strstr(words, symptom) != NULL) {
        return strlen(symptom) + (strstr(symptom, " certificate ") != NULL ? CAUSE_SCORE : 0);
    }
    return strlen(words) >= PART_MIN && strstr(symptom, words) != NULL;
}

static void consider(struct match *m, const char *words, const char *symptom, struct mem *mem)
{
    size_t score = score_of(words, words_of(slice_str(symptom), mem));
    if (score > m->score) {
        m->score = score;
        m->symptom = symptom;
    }
}

static bool leads_to(const struct log_symptom *row, const char *question)
{
    for (struct slice rest = slice_str(row->questions); rest.len > 0;) {
        if (slice_eq_str(text_word(&rest), question)) {
            return true;
        }
    }
    return false;
}

/* A question that a user has added has its symptoms in its own file. */
static struct match match_file(const char *path, const char *name, const char *words,
                               struct mem *mem, struct messages *messages)
{
    struct buf text = {.mem = mem};
    struct buf mistakes = {.mem = mem};
    struct match m = {.name = name};
    size_t count = 0;
    if (user_file_read(path, SCENARIO_BYTES_MAX, &text, messages) != 0 ||
        scenario_parse(buf_slice(&text), path, &m.s, &mistakes, &count) != 0) {
        messages_show(messages, &mistakes);
        return m;
    }
    for (size_t i = 0; log_symptom_at(i) != NULL && m.s->answer != NULL; i++) {
        if (leads_to(log_symptom_at(i), name)) {
            consider(&m, words, log_symptom_at(i)->words, mem);
        }
    }
    for (size_t i = 0; i < m.s->symptoms.count && m.s->answer != NULL; i++) {
        consider(&m, words, m.s->symptoms.items[i], mem);
    }
    return m;
}

static int by_score(const void *a, const void *b, void *unused)
{
    const struct match *x = a;
    const struct match *y = b;
    (void)unused;
    return (x->score < y->score) - (x->score > y->score);
}

static struct matches find_matches(const char *words, struct mem *mem, struct messages *messages)
{
    struct matches all = {0};
    struct directory_names list;
    const char *folder = text_printf(mem, "%s/questions", shipped_directory());
    (void)shipped_list(folder, mem, &list);
    for (size_t i = 0; i < list.names.count; i++) {
        const char *file = list.names.items[i];
        size_t ending = campaign_yaml_ending(file);
        const char *path = text_printf(mem, "%s/%s", folder, file);
        const char *name = mem_strdup(mem, file, strlen(file) - ending);
        struct match m =
            ending > 0 ? match_file(path, name, words, mem, messages) : (struct match){0};
        if (m.score > 0) {
            *ARRAY_PUSH(mem, all) = m;
        } else {
            scenario_free(m.s);
        }
    }
    sort_stable(all.items, all.count, sizeof(struct match), by_score, NULL, mem);
    return all;
}

static const char *command_of(const struct match *m, struct mem *mem)
{
    bool upgrades = false;
    for (const struct scenario *s = m->s; s != NULL; s = s->next) {
        for (size_t i = 0; i < s->step_count; i++) {
            upgrades = upgrades || s->steps[i].action.program != NULL;
        }
    }
    return text_printf(mem, "quorate run questions/%s --brief --on sim:etcd%s", m->name,
                       upgrades ? "=OLD --program new=NEW" : "");
}

static void write_text(const struct matches *all, struct buf *out)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct match *m = &all->items[i];
        buf_add_str(out, out->len > 0 && i <= ANSWERS_TOLD ? "\n" : "");
        if (i >= ANSWERS_TOLD) {
            buf_printf(out, "see also   questions/%s: \"%s\"\n", m->name, m->symptom);
            continue;
        }
        buf_printf(out, "symptom    \"%s\"\n", m->symptom);
        output_answer(m->s, false, out);
        buf_printf(out, "run it     %s\nthe steps  quorate scenario show %s\n",
                   command_of(m, out->mem), m->name);
    }
}

static void write_paragraph(struct buf *out, const char *lead, const char *text)
{
    buf_add_str(out, lead);
    text_wrap(out, text, strlen(lead), WIDTH - strlen(lead));
}

static void write_log(const struct symptom_log *log, bool has_questions, struct buf *out)
{
    struct buf unread = {.mem = out->mem};
    log_unread_write(log->reader, &unread);
    if (unread.len > 0) {
        write_paragraph(out, "", buf_cstr(&unread));
    }
    if (log->history.errors.count > 0) {
        log_errors_tell(&log->history, SIZE_MAX, out);
    } else if (!has_questions) {
        buf_add_str(out, "The log has no known symptom. `quorate checkup FILE...` merges the logs "
                         "of all members.\n");
    }
}

static void write_json(const struct matches *all, const struct symptom_log *log,
                       const struct log_cause *cause, struct buf *out)
{
    struct json j;
    json_init(&j, out);
    json_object(&j);
    json_key_array(&j, "questions");
    for (size_t i = 0; i < all->count; i++) {
        const struct match *m = &all->items[i];
        const char *const fields[][2] = {
            {"name", m->name},        {"path", m->s->path},
            {"symptom", m->symptom},  {"question", m->s->about},
            {"answer", m->s->answer}, {"command", command_of(m, out->mem)}};
        json_object(&j);
        for (size_t k = 0; k < sizeof(fields) / sizeof(fields[0]); k++) {
            json_key_str(&j, fields[k][0], text_trim(slice_str(fields[k][1])));
        }
        json_object_end(&j);
    }
    json_array_end(&j);
    if (log != NULL && log->history.errors.count > 0) {
        log_errors_json(&log->history, &j);
    }
    if (cause->text != NULL) {
        json_key_cstr(&j, "cause", cause->text);
    }
    json_object_end(&j);
    buf_add_str(out, "\n");
}

bool symptoms_explain(struct slice text, const struct symptom_log *log, bool json, struct buf *out,
                      struct messages *messages)
{
    struct matches all = find_matches(words_of(text, out->mem), out->mem, messages);
    const struct log_symptom *row = log == NULL ? log_symptom_of(text) : NULL;
    const struct log_cause *cause = log_cause_of(row != NULL ? row->sign : SIGN_NONE);
    bool has_log = log != NULL && (log->is_of_etcd || log->history.errors.count > 0);
    bool has_answer = all.count > 0 || cause->text != NULL || has_log;
    if (has_answer && json) {
        write_json(&all, log, cause, out);
    } else if (has_answer) {
        if (has_log) {
            write_log(log, all.count > 0, out);
        } else if (cause->text != NULL && all.count == 0) {
            const char *fix =
                text_printf(out->mem, "On the member that logs this, %s.", cause->fix);
            write_paragraph(out, "cause      ", cause->text);
            write_paragraph(out, "answer     ", fix);
        }
        write_text(&all, out);
    }
    for (size_t i = 0; i < all.count; i++) {
        scenario_free(all.items[i].s);
    }
    return has_answer;
}

/* Finds the names of members and the labels of steps in a `ctl` line, where the command takes an
 * ID, a URL, a lease or a revision. They become the placeholders that the long form has. A word
 * that the command accepts as it is, such as the hexadecimal ID `a`, stays text. */
#include "base/err.h"
#include "base/macros.h"
#include "base/text.h"
#include "ctl/line.h"
#include "scenario/command.h"
#include "steps/steps.h"
#include "syntax/spellings.h"

enum slot {
    SLOT_NONE,
    SLOT_ID,
    SLOT_LEASE,
    SLOT_REVISION,
    SLOT_CLIENT_URLS,
    SLOT_PEER_URLS,
    SLOT_CLUSTER /* NAME=URL for each member */
};

struct naming {
    struct parser *p;
    struct step_reading *r;
    struct ctl_action *ctl;
    bool has_changed;
};

static enum slot slot_of_argument(const struct ctl_line *line)
{
    if (ctl_line_is(line, "member", NULL)) {
        return is_among_words(line->subcommand, " remove promote update ") ? SLOT_ID : SLOT_NONE;
    }
    if (ctl_line_is(line, "lease", NULL)) {
        return is_among_words(line->subcommand, " revoke timetolive keep-alive ") ? SLOT_LEASE
                                                                                  : SLOT_NONE;
    }
    if (ctl_line_is(line, "compaction", NULL)) {
        return SLOT_REVISION;
    }
    return ctl_line_is(line, "move-leader", NULL) ? SLOT_ID : SLOT_NONE;
}

static enum slot slot_of_flag(const struct ctl_flag *flag)
{
    static const struct {
        const char *name;
        enum slot slot;
    } flags[] = {{"endpoints", SLOT_CLIENT_URLS},
                 {"peer-urls", SLOT_PEER_URLS},
                 {"initial-advertise-peer-urls", SLOT_PEER_URLS},
                 {"initial-cluster", SLOT_CLUSTER},
                 {"lease", SLOT_LEASE},
                 {"rev", SLOT_REVISION}};
    for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++) {
        if (slice_eq_str(flag->name, flags[i].name)) {
            return flags[i].slot;
        }
    }
    return SLOT_NONE;
}

/* True if the text is part of etcdctl's complaint, and of no error of a server about `subject`. */
static bool is_only_in_complaint(const char *text, const char *complaint, const char *subject)
{
#define ERR_TEXT(name, number, status, words) (words),
    static const char *const errors[] = {ERR_TABLE(ERR_TEXT)};
#undef ERR_TEXT
    for (size_t i = 0; i < COUNT(errors); i++) {
        if (strstr(errors[i], subject) != NULL && strstr(errors[i], text) != NULL) {
            return false;
        }
    }
    return strstr(complaint, text) != NULL;
}

/* True if the step tests etcdctl's complaint about the line as it stands: it expects those words,
 * or the exit code for bad arguments. Any other failure has to come from the cluster. */
static bool expects_complaint(const struct naming *n, const char *complaint, const char *subject)
{
    const struct tree *expect = tree_get(n->r->step->source, "expect");
    const struct tree *errors = tree_get(expect, "error");
    const struct tree *exit = tree_get(expect, "exit");
    if (errors == NULL) {
        return exit != NULL && strcmp(exit->text + strspn(exit->text, ">= "), "128") == 0;
    }
    for (size_t i = 0; i < errors->count; i++) {
        if (is_only_in_complaint(errors->items[i]->text, complaint, subject)) {
            return true;
        }
    }
    return errors->kind == TREE_SCALAR && is_only_in_complaint(errors->text, complaint, subject);
}

/* True for a word such as `expect: error`, which a mistake in the line would meet as well. */
static bool expects_any_failure(const struct naming *n)
{
    const struct tree *expect = tree_get(n->r->step->source, "expect");
    return expect != NULL && expect->kind == TREE_SCALAR &&
           !is_among_words(expect->text, " ok success empty ");
}

static const char *subject_of(enum slot slot)
{
    switch (slot) {
    case SLOT_ID: return "member";
    case SLOT_LEASE: return "lease";
    default: return "revision";
    }
}

/* Returns all that etcdctl says about a word that is no number. */
static const char *complaint_about(struct parser *p, enum slot slot, const char *word)
{
    const char *reason = text_printf(p->mem, "strconv.Parse%s: parsing \"%s\": invalid syntax",
                                     slot == SLOT_ID ? "Uint" : "Int", word);
    if (slot == SLOT_REVISION) {
        return text_printf(p->mem, "invalid argument \"%s\" for \"--rev\" flag: %s", word, reason);
    }
    const char *what = subject_of(slot);
    return text_printf(p->mem, "bad %s ID (%s), expecting ID in Hex\nbad %s ID arg (%s), expecting",
                       what, reason, what, reason);
}

/* Returns NULL if the word has a placeholder of a member. */
static const char *text_of(struct parser *p, const struct word *word)
{
    struct buf text = {.mem = p->mem};
    for (size_t i = 0; i < word->count; i++) {
        if (word->parts[i].kind != PART_TEXT) {
            return NULL;
        }
        buf_add_str(&text, word->parts[i].text);
    }
    return buf_cstr(&text);
}

/* Returns NAME for $NAME and ${NAME}, and any other text as it is. */
static const char *name_in(struct parser *p, const char *text)
{
    if (text[0] == '$' && text[1] == '{' && text_ends_with(text, "}")) {
        return mem_strdup(p->mem, text + 2, strlen(text) - 3);
    }
    return text[0] == '$' ? text + 1 : text;
}

static void add_part(struct naming *n, struct word *word, enum part_kind kind, const char *text)
{
    word->parts = mem_resize(n->p->mem, word->parts, (word->count + 1) * sizeof(word->parts[0]));
    word->parts[word->count++] =
        (struct word_part){.kind = kind,
                           .text = text,
                           .at = kind == PART_TEXT ? (struct position){0} : n->r->action->at};
}

static bool is_member(const struct naming *n, const char *name)
{
    return member_spec_find(n->p->s, name) >= 0 || ctl_action_adds_member(n->ctl, name);
}

static bool add_number(struct naming *n, struct word *word, enum slot slot, const char *text)
{
    struct parser *p = n->p;
    const char *name = name_in(p, text);
    uint64_t number = 0;
    if (slot != SLOT_REVISION && slice_hex_to_u64(slice_str(text), &number) == 0) {
        const bool is_name =
            slot == SLOT_ID ? is_member(n, text) : step_labelled(p, text) != SIZE_MAX;
        if (is_name && expects_any_failure(n)) {
            diagnostic_add(p->m, n->r->action->at,
                           "%s is a hexadecimal ID here; for the %s of that name, write $%s", text,
                           subject_of(slot), text);
        }
        return false;
    }
    if (expects_complaint(n, complaint_about(p, slot, text), subject_of(slot))) {
        return false;
    }
    if (slot == SLOT_ID && (is_member(n, name) || is_among_words(name, " leader follower "))) {
        add_part(n, word, PART_ID, name);
    } else if (slot != SLOT_ID && step_labelled(p, name) != SIZE_MAX) {
        const char *inside =
            text_printf(p->mem, "%s.%s", name, slot == SLOT_LEASE ? "lease" : "revision");
        add_part(n, word, PART_TEXT, result_read(p, inside, n->r->action->at)->text);
    } else if (slot == SLOT_REVISION && strcmp(text, "newest") == 0) {
        add_part(n, word, PART_REVISION, text);
    } else {
        return false;
    }
    return true;
}

/* Returns false if no item of the list is a member's name. */
static bool add_urls(struct naming *n, struct word *word, enum slot slot, const char *list)
{
    const enum part_kind kind = slot == SLOT_CLIENT_URLS ? PART_CLIENT : PART_PEER;
    bool has_names = false;
    for (struct slice rest = slice_str(list); rest.len > 0;) {
        const char *item = text_copy_slice(n->p->mem, slice_cut(&rest, ','));
        const char *name = name_in(n->p, item);
        if (!is_member(n, name)) {
            if (slot == SLOT_CLIENT_URLS && strpbrk(item, ":{") == NULL && expects_any_failure(n)) {
                diagnostic_add(n->p->m, n->r->action->at,
                               "\"%s\" is neither a member nor an address; known here: %s", item,
                               known_members(n->p));
            }
            add_part(n, word, PART_TEXT, item);
        } else {
            if (slot == SLOT_CLUSTER) {
                add_part(n, word, PART_TEXT, text_printf(n->p->mem, "%s=", name));
            }
            add_part(n, word, kind, name);
            has_names = true;
        }
        if (rest.len > 0) {
            add_part(n, word, PART_TEXT, ",");
        }
    }
    return has_names;
}

/* Returns the value in a word, after the `=` of a flag that has it there; NULL: it is not plain
 * text. */
static const char *value_in(struct parser *p, const struct word *word, bool has_flag)
{
    const char *text = text_of(p, word);
    if (text == NULL || !has_flag) {
        return text;
    }
    return strchr(text, '=') != NULL ? strchr(text, '=') + 1 : NULL;
}

static void fill_slot(struct naming *n, struct word *word, enum slot slot, const char *flag)
{
    const char *value = value_in(n->p, word, flag != NULL);
    struct word filled = {0};
    if (value == NULL || slot == SLOT_NONE) {
        return;
    }
    if (flag != NULL) {
        add_part(n, &filled, PART_TEXT, flag);
    }
    if (slot >= SLOT_CLIENT_URLS ? add_urls(n, &filled, slot, value)
                                 : add_number(n, &filled, slot, value)) {
        *word = filled;
        n->has_changed = true;
    }
}

/* Returns the word of the first argument; NULL: there is none. */
static struct word *argument_word(const struct naming *n)
{
    const struct ctl_line *line = n->ctl->line;
    for (size_t i = n->ctl->word_count; i-- > 0 && line->argument != NULL;) {
        const char *text = text_of(n->p, &n->ctl->words[i]);
        bool is_argument = text != NULL && strcmp(text, line->argument) == 0;
        for (size_t k = 0; k < line->flag_count; k++) {
            is_argument = is_argument && line->flags[k].value_word != i;
        }
        if (is_argument) {
            return &n->ctl->words[i];
        }
    }
    return NULL;
}

static void remove_words(struct naming *n, size_t first, size_t count)
{
    struct ctl_action *ctl = n->ctl;
    ctl->word_count -= count;
    memmove(ctl->words + first, ctl->words + first + count,
            (ctl->word_count - first) * sizeof(ctl->words[0]));
    n->has_changed = true;
    (void)ctl_action_parse(ctl, n->p->mem);
}

/* Endpoints such as `leader` or a site are known only when the step fires, so they become `via`. */
static void move_selectors(struct naming *n, struct tree *step)
{
    struct parser *p = n->p;
    const struct ctl_flag *flag = ctl_line_flag(n->ctl->line, "endpoints");
    const char *list = flag == NULL ? NULL
                                    : value_in(p, &n->ctl->words[flag->value_word],
                                               flag->value_word == flag->word);
    struct tree *via = tree_empty(p, TREE_LIST, n->r->action->at);
    bool has_selector = false;
    for (struct slice rest = slice_str(list != NULL ? list : ""); rest.len > 0;) {
        const char *name = text_copy_slice(p->mem, slice_cut(&rest, ','));
        has_selector = has_selector || is_selector(p->s, name);
        tree_append(p, via, NULL, tree_text(p->mem, via->at, name));
    }
    if (!has_selector) {
        return;
    }
    if (tree_get(step, "via") != NULL) {
        diagnostic_add(p->m, via->at, "--endpoints and `via` both choose members; keep one");
    }
    n->r->via = via;
    map_set(p, step, "via", via);
    remove_words(n, flag->word, flag->value_word - flag->word + 1);
}

static void add_peer_url(struct naming *n)
{
    struct ctl_action *ctl = n->ctl;
    if (!ctl_action_is(ctl, "member", "add") || ctl->line->is_refused || argument_word(n) == NULL ||
        ctl_line_flag(ctl->line, "peer-urls") != NULL ||
        expects_complaint(n, "member peer urls not provided", "member")) {
        return;
    }
    ctl->words = mem_resize(n->p->mem, ctl->words, (ctl->word_count + 1) * sizeof(ctl->words[0]));
    struct word *word = &ctl->words[ctl->word_count++];
    *word = (struct word){0};
    add_part(n, word, PART_TEXT, "--peer-urls=");
    add_part(n, word, PART_PEER, ctl->line->argument);
    n->has_changed = true;
}

/* Reports each ${NAME} that stands where the command takes no ID, lease or revision. */
static void refuse_bare_names(const struct naming *n)
{
    for (size_t i = 0; i < n->ctl->word_count; i++) {
        for (size_t k = 0; k < n->ctl->words[i].count; k++) {
            const struct word_part *part = &n->ctl->words[i].parts[k];
            if (part->kind != PART_TEXT || part->at.line == 0) {
                continue;
            }
            const char *name = name_in(n->p, part->text);
            const bool is_label = step_labelled(n->p, name) != SIZE_MAX;
            diagnostic_add(n->p->m, part->at, "`%s` needs a property here: ${%s.%s}, .%s",
                           part->text, name, is_label ? "lease" : "id",
                           is_label ? "revision, .value or .output" : "peer or .client");
        }
    }
}

struct tree *command_read_names(struct parser *p, struct step_reading *r)
{
    struct naming n = {.p = p, .r = r, .ctl = &r->step->action.ctl};
    struct ctl_action *ctl = n.ctl;
    struct tree *step = tree_copy_map(r->step->source, p->mem);
    const char *first = ctl->words[0].parts[0].text;
    if (ctl->word_count > 1 && is_among_words(first, " etcdctl quoratectl etcdutl ") &&
        (r->refusal == NULL || !expects_complaint(&n, r->refusal, ""))) {
        remove_words(&n, 0, 1);
    }
    move_selectors(&n, step);
    const struct ctl_line *line = ctl->line;
    if (slot_of_argument(line) != SLOT_NONE && argument_word(&n) != NULL) {
        fill_slot(&n, argument_word(&n), slot_of_argument(line), NULL);
    }
    for (size_t i = 0; i < line->flag_count; i++) {
        const struct ctl_flag *flag = &line->flags[i];
        const char *name = text_printf(p->mem, "--%.*s=", (int)flag->name.len, flag->name.ptr);
        fill_slot(&n, &ctl->words[flag->value_word], slot_of_flag(flag),
                  flag->value_word == flag->word ? name : NULL);
    }
    add_peer_url(&n);
    refuse_bare_names(&n);
    return n.has_changed ? step : NULL;
}

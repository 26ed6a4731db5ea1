/* Reads and writes `holds` and --holds. */
#include "scenario/holdings.h"

#include "base/array.h"
#include "base/each.h"
#include "base/text.h"
#include "holdings_key.h"
#include "recording/write.h"
#include "scenario/app_call.h"

#define COUNT_MAX 1000000

const char *const holding_kind_names[HOLDING_KINDS] = {"leased", "watch", "mirror"};

/* Replaces each \xNN by its byte. */
static struct slice prefix_of(struct slice text, struct mem *mem)
{
    struct buf bytes = {.mem = mem};
    for (size_t i = 0; i < text.len; i++) {
        uint64_t byte = 0;
        const bool is_escape = i + 3 < text.len && slice_starts_with(slice_from(text, i), "\\x") &&
                               slice_hex_to_u64(slice_of(text.ptr + i + 2, 2), &byte) == 0;
        buf_add_u8(&bytes, is_escape ? (uint8_t)byte : text.ptr[i]);
        i += is_escape ? 3 : 0;
    }
    return slice_of(buf_cstr(&bytes), bytes.len);
}

const char *holding_key_text(struct slice key, struct mem *mem)
{
    struct buf text = {.mem = mem};
    struct buf shown = {.mem = mem};
    for (size_t i = 0; i < key.len; i++) {
        const uint8_t byte = key.ptr[i];
        const bool is_plain = byte > ' ' && byte < 0x7f && strchr("\\=,", byte) == NULL;
        buf_printf(&text, is_plain ? "%c" : "\\x%02x", byte);
    }
    call_key_show(&shown, buf_slice(&text));
    buf_fini(&text);
    return buf_cstr(&shown);
}

/* Reads N or N+. */
static bool read_count(struct slice text, struct holding *holding)
{
    const bool allows_more = text.len > 0 && text.ptr[text.len - 1] == '+';
    uint64_t count = 0;
    if (slice_to_u64(slice_of(text.ptr, allows_more ? text.len - 1 : text.len), &count) != 0) {
        return false;
    }
    holding->count = count;
    holding->allows_more = allows_more;
    return true;
}

static bool has_valid_count(const struct holding *holding)
{
    return holding->is_of_leader ? holding->kind != HOLDING_LEASED
                                 : holding->count > 0 && holding->count <= COUNT_MAX;
}

static void write_count(const struct holding *holding, struct buf *out)
{
    if (holding->is_of_leader) {
        buf_add_str(out, "leader");
    } else {
        buf_printf(out, "%llu%s", (unsigned long long)holding->count,
                   holding->allows_more ? "+" : "");
    }
}

/* Returns why the application cannot hold it, as the end of a sentence; NULL: it can. */
static const char *obstacle_of(const struct app_spec *app, const struct holding *holding,
                               struct mem *mem)
{
    if (holding->is_of_leader && app->patterns[SIGN_LEADS] == NULL) {
        return text_printf(mem,
                           "needs to know which instance of %s leads; give the application "
                           "`leads`, or ask for a count of instances, such as 1+",
                           app->name);
    }
    if (holding->kind != HOLDING_LEASED && holding->count > app->count) {
        return text_printf(mem, "counts instances, and %s has only %llu; raise `instances`",
                           app->name, (unsigned long long)app->count);
    }
    return NULL;
}

/* The option ------------------------------------------------------------------------------------*/

/* Returns the NAME of a value, which may be empty, and sets *kind to its KIND. */
static struct slice name_of(const char *text, struct slice *kind)
{
    const size_t end = strcspn(text, "=");
    size_t start = end;
    while (start > 0 && text[start - 1] != '.') {
        start--;
    }
    *kind = slice_of(text + start, end - start);
    return slice_of(text, start > 0 ? start - 1 : 0);
}

bool holding_parse(const char *text, struct slice *name, struct holding *holding, struct mem *mem)
{
    struct slice kind;
    const char *first = strchr(text, '=');
    const char *last = strrchr(text, '=');
    *name = name_of(text, &kind);
    *holding = (struct holding){.is_of_leader = slice_ends_with(kind, HOLDING_BY_LEADER)};
    kind.len -= holding->is_of_leader ? strlen(HOLDING_BY_LEADER) : 0;
    while (holding->kind < HOLDING_KINDS &&
           !slice_eq_str(kind, holding_kind_names[holding->kind])) {
        holding->kind++;
    }
    if (first == NULL || holding->kind == HOLDING_KINDS ||
        (holding->is_of_leader && !has_valid_count(holding))) {
        return false;
    }
    struct slice prefix = slice_str(first + 1);
    if (last != first && read_count(slice_str(last + 1 + strspn(last + 1, "-")), holding)) {
        if (last[1] == '-' || holding->is_of_leader || !has_valid_count(holding)) {
            return false;
        }
        prefix.len = (size_t)(last - first - 1);
    }
    if (prefix.len > HOLDING_PREFIX_MAX || slice_starts_with(prefix, "{/")) {
        return false;
    }
    holding->prefix = prefix_of(prefix, mem);
    return true;
}

const char *holding_text(const struct holding *holding, struct mem *mem)
{
    struct buf text = {.mem = mem};
    buf_printf(&text, "%s%s=%s", holding_kind_names[holding->kind],
               holding->is_of_leader ? HOLDING_BY_LEADER : "",
               holding_key_text(holding->prefix, mem));
    if (holding->count > 0) {
        buf_add_str(&text, "=");
        write_count(holding, &text);
    }
    return buf_cstr(&text);
}

void holdings_write_options(const struct holding_list *list, const char *name, struct buf *out)
{
    struct buf value = {.mem = out->mem};
    ARRAY_EACH (holding, *list) {
        buf_add_str(&value, value.len > 0 ? "," : "");
        if (name != NULL) {
            buf_printf(&value, "%s.", name);
        }
        buf_add_str(&value, holding_text(holding, out->mem));
    }
    if (value.len > 0) {
        buf_add_str(out, "--holds ");
        text_shell_word(out, buf_cstr(&value));
    }
    buf_fini(&value);
}

const struct app_spec *holdings_owner(const struct scenario *s, struct slice name)
{
    const bool means_any = name.len == 0 && s->app_count == scenario_tool_count(s) + 1;
    name = name.len > 0 ? name : slice_str("service");
    for (size_t i = 0; i < s->app_count; i++) {
        if (s->apps[i].tool == APP_NO_TOOL && (means_any || slice_eq_str(name, s->apps[i].name))) {
            return &s->apps[i];
        }
    }
    return NULL;
}

bool holdings_contradict(const struct holding *a, const struct holding *b)
{
    return a->kind == b->kind && holding_is_shared(a) && holding_is_shared(b) &&
           (a->count != b->count || a->allows_more != b->allows_more) &&
           slice_eq(a->prefix, b->prefix);
}

/* The count of an option replaces that of the scenario. */
static void add(struct holding_list *list, struct holding holding, struct mem *mem)
{
    for (size_t i = 0; i < list->count; i++) {
        struct holding *other = &list->items[i];
        if (other->kind == holding.kind && slice_eq(other->prefix, holding.prefix) &&
            holding_is_shared(other) == holding_is_shared(&holding)) {
            *other = holding;
            return;
        }
    }
    *ARRAY_PUSH(mem, *list) = holding;
}

struct holding_list holdings_of(const struct scenario *s, const struct app_spec *app,
                                const struct app_commands *commands, struct mem *mem)
{
    struct holding_list list = {0};
    ARRAY_EACH (holding, app->holds) {
        add(&list, *holding, mem);
    }
    ARRAY_EACH (text, commands->holds) {
        struct slice name;
        struct holding holding;
        if (holding_parse(*text, &name, &holding, mem) && holdings_owner(s, name) == app) {
            add(&list, holding, mem);
        }
    }
    return list;
}

bool holdings_have_watch(const struct scenario *s, const struct app_spec *app,
                         const struct app_commands *commands)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    const struct holding_list list = holdings_of(s, app, commands, mem_pool_mem(pool));
    bool has_watch = false;
    ARRAY_EACH (holding, list) {
        has_watch |= holding->kind != HOLDING_LEASED;
    }
    mem_pool_free(pool);
    return has_watch;
}

/* Returns true after an error if the application cannot hold what the option says. */
static bool refuse_option(const struct scenario *s, const struct app_spec *app, const char *text,
                          struct buf *out)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct slice name;
    struct holding holding;
    const char *obstacle = holding_parse(text, &name, &holding, mem_pool_mem(pool))
                               ? obstacle_of(app, &holding, mem_pool_mem(pool))
                               : NULL;
    const bool is_refused = obstacle != NULL;
    if (is_refused) {
        buf_printf(out, "%s:%d:%d: --holds %s %s\n", s->path, app->at.line, app->at.column, text,
                   obstacle);
    }
    mem_pool_free(pool);
    return is_refused;
}

size_t holdings_check_options(const struct app_commands *commands, const struct scenario *s,
                              struct position *first, struct buf *out)
{
    const bool has_apps = s->app_count > scenario_tool_count(s);
    size_t count = 0;
    ARRAY_EACH (text, commands->holds) {
        struct slice kind;
        const struct slice name = name_of(*text, &kind);
        const struct app_spec *owner = holdings_owner(s, name);
        if (owner != NULL) {
            if (refuse_option(s, owner, *text, out)) {
                *first = owner->at;
                count++;
            }
            continue;
        }
        const struct position at = has_apps ? s->apps[0].at : (struct position){1, 1};
        *first = at;
        buf_printf(out, "%s:%d:%d: --holds %s ", s->path, at.line, at.column, *text);
        if (!has_apps) {
            buf_add_str(out, "needs a program that keeps running, not a command after `--`; use "
                             "the scenario `service` with --app service=COMMAND\n");
        } else {
            buf_printf(out, "names no application under `apps`; write it as in --holds %s.%s\n",
                       s->apps[0].name, (const char *)kind.ptr);
        }
        count++;
    }
    return count;
}

/* The key ---------------------------------------------------------------------------------------*/

static void read_prefix(struct parser *p, struct holding_list *list, struct holding holding,
                        const struct tree *t)
{
    if (t->kind != TREE_SCALAR || t->len > HOLDING_PREFIX_MAX) {
        diagnostic_add(p->m, t->at, "`%s` takes prefixes of up to %d bytes, as in [/a/, /b/]",
                       holding_kind_names[holding.kind], HOLDING_PREFIX_MAX);
    } else if (strchr(t->text, ',') != NULL) {
        diagnostic_add(p->m, t->at, HOLDING_LIST_ADVICE);
    } else if (list->count == HOLDINGS_MAX) {
        diagnostic_add(p->m, t->at, "`holds` has at most %d prefixes", HOLDINGS_MAX);
    } else {
        holding.prefix = prefix_of(slice_of(t->text, t->len), p->mem);
        ARRAY_EACH (other, *list) {
            if (holdings_contradict(other, &holding)) {
                diagnostic_add(p->m, t->at, "`%s` has two counts for this prefix; keep one",
                               holding_kind_names[holding.kind]);
            }
        }
        add(list, holding, p->mem);
    }
}

static void read_kind(struct parser *p, struct holding_list *list, enum holding_kind kind,
                      const struct tree *t)
{
    const bool is_list = t->kind == TREE_LIST && t->count > 0;
    for (size_t i = 0; i < (is_list ? t->count : 1); i++) {
        const struct tree *item = is_list ? t->items[i] : t;
        struct holding holding = {.kind = kind};
        if (item->kind != TREE_MAP || item->count == 0) {
            read_prefix(p, list, holding, item);
            continue;
        }
        for (size_t k = 0; k < item->count; k++) {
            const struct tree *count = item->items[k];
            const char *text = count->kind == TREE_SCALAR ? count->text : "";
            holding = (struct holding){.kind = kind, .is_of_leader = strcmp(text, "leader") == 0};
            if ((holding.is_of_leader || read_count(slice_str(text), &holding)) &&
                has_valid_count(&holding)) {
                read_prefix(p, list, holding, item->keys[k]);
            } else if (kind != HOLDING_LEASED) {
                diagnostic_add(p->m, count->at,
                               "`%s` takes `leader`, or a number of instances from 1; N+ means at "
                               "least N",
                               holding_kind_names[kind]);
            } else {
                diagnostic_add(p->m, count->at,
                               "the number of leased keys is from 1 to %d; N+ means at least N",
                               COUNT_MAX);
            }
        }
    }
}

static void read_leased(struct parser *p, void *into, const struct tree *t)
{
    read_kind(p, into, HOLDING_LEASED, t);
}

static void read_watch(struct parser *p, void *into, const struct tree *t)
{
    read_kind(p, into, HOLDING_WATCH, t);
}

static void read_mirror(struct parser *p, void *into, const struct tree *t)
{
    read_kind(p, into, HOLDING_MIRROR, t);
}

#define WATCH_FORM "text | {1..64 | text} | [text | {1..64 | text}]"

static const struct key_rule holds_keys[] = {
    {"leased", read_leased, "text | {1..1000000 | text} | [text | {1..1000000 | text}]",
     "Prefixes under which each running instance has a key with a live lease; {PREFIX: N} gives "
     "the exact number for all instances together, and N+ a minimum"},
    {"watch", read_watch, WATCH_FORM,
     "Prefixes of which a member holds each instance's watch; {PREFIX: leader} asks it only of the "
     "leader, {PREFIX: N} of exactly N instances, and N+ of at least N"},
    {"mirror", read_mirror, WATCH_FORM,
     "Like `watch`; and if a new watch skips revisions, the instance reads the whole range again"},
};

void holdings_read(struct parser *p, void *into, const struct tree *t)
{
    (void)MAP_READ(p, t, "`holds`", holds_keys, &((struct app_spec *)into)->holds);
    if (!p->s->settle && !p->s->from.given) {
        diagnostic_add(p->m, t->at, "`holds` needs a recovery phase; remove `settle: none`");
    }
}

void holdings_check_key(struct parser *p, const struct app_spec *app, const struct tree *t)
{
    ARRAY_EACH (holding, app->holds) {
        const char *obstacle = obstacle_of(app, holding, p->mem);
        if (obstacle != NULL) {
            diagnostic_add(p->m, t->at, "`%s` %s", holding_text(holding, p->mem), obstacle);
        }
    }
}

void holdings_schema(struct json *j)
{
    SCHEMA_TABLE(j, "holds", "", holds_keys);
}

/* Returns the number of prefixes. */
static size_t write_prefixes(const struct holding_list *list, enum holding_kind kind,
                             struct buf *out)
{
    size_t count = 0;
    ARRAY_EACH (holding, *list) {
        if (holding->kind != kind) {
            continue;
        }
        buf_printf(out, "%s%s", text_comma(count++), holding_is_shared(holding) ? "{" : "");
        write_text(out, holding_key_text(holding->prefix, out->mem));
        if (holding_is_shared(holding)) {
            buf_add_str(out, ": ");
            write_count(holding, out);
            buf_add_str(out, "}");
        }
    }
    return count;
}

void holdings_write_key(const struct holding_list *list, struct buf *out)
{
    const char *separator = "";
    buf_add_str(out, "holds: {");
    for (enum holding_kind kind = 0; kind < HOLDING_KINDS; kind++) {
        struct buf prefixes = {.mem = out->mem};
        const size_t count = write_prefixes(list, kind, &prefixes);
        if (count > 0) {
            buf_printf(out, count > 1 ? "%s%s: [%s]" : "%s%s: %s", separator,
                       holding_kind_names[kind], buf_cstr(&prefixes));
            separator = ", ";
        }
        buf_fini(&prefixes);
    }
    buf_add_str(out, "}");
}

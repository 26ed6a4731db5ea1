#include "holdings.h"

#include "base/each.h"
#include "journal/holdings.h"
#include "journal/journal.h"

/* The first character of a packed line. The lines after an application's name are about it. */
enum {
    LINE_APPLICATION = 'a',
    LINE_NEEDS_NAME = 'n',
    LINE_NO_CHECK = 'c',
    LINE_HOLDING = 'h',
    LINE_FIRST_LOSS = 'l'
};

struct holding_sum {
    struct holding_note note; /* with one loss, of the lowest seed that has any */
    uint64_t seed;
    uint64_t runs_with_loss;
};

struct holding_sums {
    struct mem_pool *pool;
    struct mem *mem;
    ARRAY(struct holding_sum) apps;
};

void holdings_pack(const struct journal *journal, struct buf *out)
{
    ARRAY_EACH (item, journal->holding_notes) {
        const struct holding_note *note = *item;
        buf_printf(out, "%c%s\n", LINE_APPLICATION, note->app);
        if (note->needs_name) {
            buf_printf(out, "%c\n", LINE_NEEDS_NAME);
        }
        if (note->has_no_check) {
            buf_printf(out, "%c\n", LINE_NO_CHECK);
        }
        ARRAY_EACH (holding, note->line) {
            buf_printf(out, "%c%s\n", LINE_HOLDING, holding_text(holding, journal->mem));
        }
        if (note->losses.count > 0) {
            buf_printf(out, "%c%s\n", LINE_FIRST_LOSS, note->losses.items[0]);
        }
    }
}

static struct holding_sum *sum_named(struct campaign *c, const char *name)
{
    if (c->holdings == NULL) {
        struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
        c->holdings = mem_alloc(mem_pool_mem(pool), sizeof(*c->holdings));
        *c->holdings = (struct holding_sums){.pool = pool, .mem = mem_pool_mem(pool)};
    }
    struct holding_sums *sums = c->holdings;
    for (size_t i = 0; i < sums->apps.count; i++) {
        if (strcmp(sums->apps.items[i].note.app, name) == 0) {
            return &sums->apps.items[i];
        }
    }
    struct holding_sum *sum = PUSH(sums, sums->apps);
    sum->note.app = mem_strdup(sums->mem, name, strlen(name));
    return sum;
}

static void add_line(struct holding_sum *sum, uint64_t seed, const char *line, struct mem *mem)
{
    struct slice name;
    struct holding holding;
    sum->note.needs_name |= *line == LINE_NEEDS_NAME;
    sum->note.has_no_check |= *line == LINE_NO_CHECK;
    if (*line == LINE_HOLDING && holding_parse(line + 1, &name, &holding, mem)) {
        holding_line_add(&sum->note.line, holding, mem);
    } else if (*line == LINE_FIRST_LOSS && (sum->runs_with_loss++ == 0 || seed < sum->seed)) {
        sum->seed = seed;
        sum->note.losses.count = 0;
        text_list_add(&sum->note.losses, mem_strdup(mem, line + 1, strlen(line + 1)), mem);
    }
}

void holdings_add(struct campaign *c, uint64_t seed, const char *packed)
{
    struct holding_sum *sum = NULL;
    struct buf line = {.mem = c->mem};
    for (struct slice rest = slice_str(packed != NULL ? packed : ""); rest.len > 0;) {
        buf_clear(&line);
        buf_add_slice(&line, slice_cut(&rest, '\n'));
        if (*buf_cstr(&line) == LINE_APPLICATION) {
            sum = sum_named(c, buf_cstr(&line) + 1);
        } else if (sum != NULL) {
            add_line(sum, seed, buf_cstr(&line), c->holdings->mem);
        }
    }
    buf_fini(&line);
}

static void tell_sum(const struct campaign *c, const struct holding_sum *sum, struct buf *out)
{
    const struct holding_note *note = &sum->note;
    const bool is_bare_pass = note->has_no_check && c->failing == 0;
    struct buf text = {.mem = c->holdings->mem};
    if (sum->runs_with_loss > 0) {
        buf_add_str(&text, "at the end of ");
        campaign_plural(sum->runs_with_loss, "run", &text);
        buf_printf(&text, ", %s lacked something that it had held. With seed %llu, %s", note->app,
                   (unsigned long long)sum->seed, note->losses.items[0]);
        tell_labelled(0, "warning: ", buf_cstr(&text), out);
    }
    if (is_bare_pass) {
        buf_clear(&text);
        buf_printf(&text,
                   "%s has no `holds`, `never` or `finally`. A pass shows at most that it kept "
                   "running and was served again, not that its keys, watches or cache are right.",
                   note->app);
        tell_labelled(0, "covered: ", buf_cstr(&text), out);
    }
    if ((sum->runs_with_loss > 0 || is_bare_pass) && note->line.count > 0) {
        buf_printf(out,
                   "         To check what it held, add the option, or the key under `apps`:\n"
                   "           %s\n           %s\n",
                   holding_note_options(note, text.mem), holding_note_key(note, text.mem));
    }
}

void holdings_tell(const struct campaign *c, struct buf *out)
{
    for (size_t i = 0; c->holdings != NULL && i < c->holdings->apps.count; i++) {
        tell_sum(c, &c->holdings->apps.items[i], out);
    }
}

void holdings_json(const struct campaign *c, struct json *j)
{
    if (c->holdings == NULL) {
        return;
    }
    json_key_array(j, "suggested_holds");
    ARRAY_EACH (sum, c->holdings->apps) {
        json_object(j);
        holding_note_json(&sum->note, c->holdings->mem, j);
        json_key_u64(j, "runs_with_warning", sum->runs_with_loss);
        json_object_end(j);
    }
    json_array_end(j);
}

void holdings_free(struct campaign *c)
{
    if (c->holdings != NULL) {
        mem_pool_free(c->holdings->pool);
    }
}

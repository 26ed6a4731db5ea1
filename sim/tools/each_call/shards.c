/* Each shard packs its tables with what call_table_text needs, and `merge` joins their cases. */
#include "campaign/codec.h"
#include "impl.h"
#include "resultdb/runbook_table.h"

struct table_list {
    ARRAY(struct call_table) tables;
};

static void transfer_case(struct codec *io, struct call_case *c)
{
    c->name = codec_optional_text(io, c->name);
    if (c->name != NULL) {
        c->title = codec_optional_text(io, c->title);
        c->delay_ns = codec_time(io, c->delay_ns);
        c->runs = codec_number(io, c->runs);
        c->result = codec_choice(io, c->result, CASE_RESULTS);
        c->seed = codec_number(io, c->seed);
        c->failure = codec_optional_text(io, c->failure);
        c->restarts = codec_number(io, c->restarts);
        c->stale_ns = codec_time(io, c->stale_ns);
        c->broke_once = codec_flag(io, c->broke_once);
        c->command = codec_text(io, c->command);
    }
}

static void transfer_table(struct codec *io, struct call_table *table)
{
    struct call_case *c;
    table->title = codec_text(io, table->title);
    table->name = codec_text(io, table->name);
    table->path = codec_text(io, table->path);
    table->ttl_ns = codec_time(io, table->ttl_ns);
    table->outage_ns = codec_time(io, table->outage_ns);
    codec_constant(io, PLAIN_CASES);
    codec_constant(io, CALL_COLUMNS);
    CODEC_EACH (io, further, table->further) {
        further->script = codec_choice(io, further->script, SCRIPTS);
    }
    CODEC_EACH (io, row, table->rows) {
        if (row->cases == NULL) {
            row->cases = mem_zalloc(io->mem, CALL_COLUMNS, sizeof(row->cases[0]));
        }
        codec_texts(io, &row->similar);
        row->stage = codec_choice(io, row->stage, STAGES);
        row->text = codec_text(io, row->text);
        row->is_left_out = codec_flag(io, row->is_left_out);
    }
    for (size_t i = 0; (c = case_at(table, i)) != NULL; i++) {
        transfer_case(io, c);
    }
    codec_texts(io, &table->gaps);
    codec_texts(io, &table->notes);
}

void call_tables_pack(struct call_tables *tables, struct buf *out)
{
    struct codec io = {.mem = tables->mem, .out = out};
    CODEC_EACH (&io, table, tables->list) {
        cases_set_commands(table);
        transfer_table(&io, table);
    }
}

/* Returns no table if the shard had none, or if its record is malformed. */
static struct table_list unpack(struct slice packed, struct mem *mem)
{
    struct codec io = {.mem = mem, .in = reader_of(packed)};
    struct table_list list = {0};
    CODEC_EACH (&io, table, list.tables) {
        table->mem = mem;
        table->plain = mem_zalloc(mem, PLAIN_CASES, sizeof(table->plain[0]));
        transfer_table(&io, table);
        io.in.failed |= table->plain[PLAIN_NO_FAULTS].name == NULL;
    }
    return io.in.failed ? (struct table_list){0} : list;
}

static void add_table(struct call_table *into, const struct call_table *table)
{
    struct call_case *c;
    for (size_t i = 0; (c = case_at(into, i)) != NULL && case_at(table, i) != NULL; i++) {
        if (is_same_text(c->name, case_at(table, i)->name)) {
            case_add(c, case_at(table, i));
        }
    }
}

/* The shards of a suite have their files in different directories. */
static int merge_table(struct resultdb *store, const struct merged_campaign *merged,
                       const struct table_list *shards, size_t index, struct buf *out)
{
    struct call_table *table = &shards[0].tables.items[index];
    struct buf text = {.mem = out->mem};
    int err = 0;
    for (size_t i = 1; i < merged->packed.count; i++) {
        add_table(table, &shards[i].tables.items[index]);
    }
    table_take_gaps(table, merged->sums);
    call_table_text(table, &text);
    buf_printf(out, "%s\n", buf_cstr(&text));
    for (size_t i = 0; i < merged->packed.count && err == 0; i++) {
        err = resultdb_call_table_replace(store, merged->identity,
                                          shards[i].tables.items[index].path, buf_slice(&text));
    }
    return err;
}

int each_call_merge(struct resultdb *store, const struct merged_campaign *merged, struct buf *out)
{
    if (merged->sums == NULL) {
        return 0;
    }
    struct table_list *shards = mem_zalloc(out->mem, merged->packed.count, sizeof(*shards));
    int err = 0;
    for (size_t i = 0; i < merged->packed.count; i++) {
        shards[i] = unpack(merged->packed.items[i], out->mem);
        if (shards[i].tables.count != shards[0].tables.count) {
            return 0;
        }
    }
    for (size_t i = 0; i < shards[0].tables.count && err == 0; i++) {
        err = merge_table(store, merged, shards, i, out);
    }
    return err;
}

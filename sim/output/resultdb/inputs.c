#include "resultdb/inputs.h"

#include "base/each.h"
#include "base/fmt.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"

#define VALUES_MAX 65536 /* of one row */

/* Earlier releases stored these lists only as texts, joined by commas. The texts are still written,
 * for users' queries. */
static const struct {
    const char *option;
    const char *key;
} joined_lists[] = {
    {"--flag", "flags"}, {"--env", "env"}, {"--host-file", "host_files"}, {"--volume", "volumes"}};

/* In their files, the omitted keys follow this text in "not_done". */
#define OLD_OMITTED_KEYS "members run without these keys of --config-file: "

struct stored {
    sqlite3 *db;
    int64_t run;
    struct mem *mem;
};

static const char *joined_key(const struct run_input *row)
{
    for (size_t i = 0; i < COUNT(joined_lists); i++) {
        if (strcmp(joined_lists[i].option, row->option) == 0) {
            return joined_lists[i].key;
        }
    }
    return NULL;
}

static void write_images(const struct app_commands *apps, struct json *j)
{
    json_array(j);
    for (size_t i = 0; i < apps->image_count; i++) {
        char checksum[17];
        fmt(checksum, sizeof(checksum), "%016llx", (unsigned long long)apps->images[i].checksum);
        json_object(j);
        json_key_str(j, "name", apps->images[i].name);
        json_key_cstr(j, "path", apps->images[i].path);
        json_key_cstr(j, "checksum", checksum);
        json_object_end(j);
    }
    json_array_end(j);
}

static void write_row(const struct run_input *row, const struct run_inputs *inputs,
                      struct text_list values, struct json *j)
{
    const void *field = (const char *)inputs + row->at;
    json_key(j, row->key);
    switch (row->type) {
    case RUN_INPUT_SWITCH: json_bool(j, true); break;
    case RUN_INPUT_NUMBER: json_u64(j, *(const uint64_t *)field); break;
    case RUN_INPUT_TIME: json_i64(j, *(const int64_t *)field); break;
    case RUN_INPUT_CHOICE:
        json_str(j, values.count > 0 ? slice_str(values.items[0])
                                     : slice_of(row->choices, strcspn(row->choices, " ")));
        break;
    case RUN_INPUT_TEXT:
    case RUN_INPUT_POD_LINE:
    case RUN_INPUT_PLATFORMS: json_cstr(j, values.items[0]); break;
    case RUN_INPUT_IMAGES: write_images(&inputs->apps, j); break;
    case RUN_INPUT_APPS:
        json_object(j);
        for (size_t i = 0; i < values.count; i++) {
            const struct run_input_value app =
                run_input_value_of(row, values.items[i], j->out->mem);
            json_key_cstr(j, app.name, app.value);
        }
        json_object_end(j);
        break;
    default:
        json_array(j);
        for (size_t i = 0; i < values.count; i++) {
            json_cstr(j, values.items[i]);
        }
        json_array_end(j);
        break;
    }
}

void resultdb_write_inputs(const struct run_inputs *inputs, struct json *j)
{
    struct mem *mem = j->out->mem;
    const char *object = NULL; /* the open one */
    if (inputs->from_config.path != NULL) {
        json_key_array(j, "from_config");
        json_cstr(j, inputs->from_config.path);
        json_u64(j, inputs->from_config.count);
        json_array_end(j);
    }
    ARRAY_EACH (row, run_input_table) {
        const struct text_list values = run_input_get(row, inputs, mem);
        if (object != NULL && (row->object == NULL || strcmp(row->object, object) != 0)) {
            json_object_end(j);
            object = NULL;
        }
        if (object == NULL && row->object != NULL && values.count > 0) {
            object = row->object;
            json_key_object(j, object);
        }
        const bool has_flags = inputs->on != NULL && row == run_input_named("--flag");
        if (joined_key(row) != NULL && (values.count > 0 || has_flags)) {
            json_key_cstr(j, joined_key(row), text_list_join(values, ",", mem));
        }
        const bool has_default =
            object != NULL && (row->type == RUN_INPUT_CHOICE || row->type == RUN_INPUT_TIME);
        if (row->key != NULL && row->type != RUN_INPUT_PROGRAMS &&
            (values.count > 0 || has_default)) {
            write_row(row, inputs, values, j);
        }
    }
}

/* Returns an SQL expression for each member of a key, or for its only value, without those that are
 * NULL. `object` may be NULL. */
static struct text_list select_each(const struct stored *from, const char *expression,
                                    const char *object, const char *key)
{
    char sql[512];
    struct text_list texts = {0};
    sqlite3_stmt *query = NULL;
    fmt(sql, sizeof(sql),
        "SELECT %s FROM run, json_each(iif(json_valid(knobs), knobs, '{}'), '$.%s%s%s') "
        "WHERE run = %lld LIMIT %d",
        expression, object != NULL ? object : "", object != NULL ? "." : "", key,
        (long long)from->run, VALUES_MAX);
    const bool is_prepared = sqlite3_prepare_v2(from->db, sql, -1, &query, NULL) == SQLITE_OK;
    while (is_prepared && sqlite3_step(query) == SQLITE_ROW) {
        const char *text = (const char *)sqlite3_column_text(query, 0);
        if (text != NULL) {
            text_list_add(&texts, text_copy(from->mem, text), from->mem);
        }
    }
    sqlite3_finalize(query);
    return texts;
}

/* Returns the SQL that turns a stored value into a text for run_input_add. */
static const char *expression_of(const struct run_input *row)
{
    switch (row->type) {
    case RUN_INPUT_SWITCH: return "iif(value, '', NULL)";
    case RUN_INPUT_TIME: return "iif(value > 0, value || 'ns', NULL)";
    case RUN_INPUT_APPS: return "key || '=' || value";
    case RUN_INPUT_IMAGES:
    case RUN_INPUT_PROGRAMS:
        return "iif(type = 'object', (value ->> 'name') || '=' || (value ->> 'path'), NULL)";
    case RUN_INPUT_WORDS: return "value";
    default: return "nullif(value, '')";
    }
}

static bool ends_old_value(const struct run_input *row, const char *start, const char *at)
{
    if (*at != ',') {
        return *at == '\0';
    }
    if (row->type == RUN_INPUT_PATHS) {
        return at[1] == '/';
    }
    return row->may_begin(at + 1) &&
           (row->continues == NULL ||
            !row->continues(slice_of(start, (size_t)(at - start)), at + 1));
}

/* Returns the values of a list in the file of an earlier release. */
static struct text_list read_joined(const struct stored *from, const struct run_input *row)
{
    const struct text_list joined = select_each(from, "value", row->object, joined_key(row));
    struct text_list values = {0};
    const char *start = joined.count > 0 ? joined.items[0] : "";
    for (const char *at = start; *start != '\0' && values.count < VALUES_MAX; at++) {
        if (ends_old_value(row, start, at)) {
            text_list_add(&values, mem_strdup(from->mem, start, (size_t)(at - start)), from->mem);
            start = *at == ',' ? at + 1 : at;
        }
    }
    return values;
}

static struct text_list read_old_omitted_keys(const struct stored *from)
{
    const struct text_list lines = select_each(from, "value", NULL, "not_done");
    const char *found = lines.count > 0 ? strstr(lines.items[0], OLD_OMITTED_KEYS) : NULL;
    const char *list = found != NULL ? found + strlen(OLD_OMITTED_KEYS) : "";
    struct text_list keys = {0};
    for (struct slice rest = slice_of(list, strcspn(list, "\n"));
         rest.len > 0 && keys.count < VALUES_MAX;) {
        const struct slice key = text_trim(slice_cut(&rest, ','));
        if (key.len > 0) {
            text_list_add(&keys, text_copy_slice(from->mem, key), from->mem);
        }
    }
    return keys;
}

static void read_image_checksums(const struct stored *from, struct app_commands *apps)
{
    const struct text_list sums =
        select_each(from, "iif(type = 'object', value ->> 'checksum', NULL)", NULL, "images");
    for (size_t i = 0; i < MIN(sums.count, apps->image_count); i++) {
        if (slice_hex_to_u64(slice_str(sums.items[i]), &apps->images[i].checksum) != 0) {
            apps->images[i].checksum = 0;
        }
    }
}

struct run_inputs resultdb_read_inputs(sqlite3 *db, int64_t run, struct mem *mem)
{
    const struct stored from = {db, run, mem};
    struct run_inputs inputs = {0};
    ARRAY_EACH (row, run_input_table) {
        if (row->key == NULL) {
            continue;
        }
        struct text_list values = select_each(&from, expression_of(row), row->object, row->key);
        if (values.count == 0 && joined_key(row) != NULL) {
            values = read_joined(&from, row);
        }
        for (size_t i = 0; i < values.count; i++) {
            (void)run_input_add(row, &inputs, values.items[i], mem);
        }
    }
    if (inputs.omitted_keys.count == 0) {
        inputs.omitted_keys = read_old_omitted_keys(&from);
    }
    const struct text_list files = select_each(&from, "value", NULL, "files");
    inputs.apps.files = files.count > 0 ? files.items[0] : NULL;
    const struct text_list source = select_each(&from, "value", NULL, "from_config");
    if (source.count == 2 &&
        slice_to_u64(slice_str(source.items[1]), &inputs.from_config.count) == 0) {
        inputs.from_config.path = source.items[0];
    }
    read_image_checksums(&from, &inputs.apps);
    return inputs;
}

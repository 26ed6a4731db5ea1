#include "resultdb/inputs.h"

#include "base/array.h"
#include "base/fmt.h"
#include "impl.h"

#define NAME_BYTES 256

/* Selects from the members of a key, or from its only value. */
#define EACH(columns, key)                                                                      \
    "SELECT " columns " FROM run, json_each(iif(json_valid(knobs), knobs, '{}'), '$." key "') " \
    "WHERE run = ?"

struct stored {
    sqlite3 *db;
    int64_t run;
    struct mem *mem;
};

static void write_images(const struct app_commands *apps, struct json *j)
{
    json_key_array(j, "images");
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

static void write_member(const struct pod_commands *member, struct json *j)
{
    json_key_object(j, "member");
    json_key_cstr(j, "start", member->start);
    if (member->pre_stop != NULL) {
        json_key_cstr(j, "pre_stop", member->pre_stop);
    }
    if (member->volumes != NULL) {
        json_key_cstr(j, "volumes", member->volumes);
    }
    json_key_cstr(j, "restart", restart_policy_names[member->restart]);
    json_key_i64(j, "grace_ns", member->grace_ns);
    json_object_end(j);
}

static void write_apps(const struct app_commands *apps, struct json *j)
{
    if (apps->member.start != NULL) {
        write_member(&apps->member, j);
    }
    if (apps->count > 0) {
        json_key_object(j, "apps");
        for (const struct app_command *c = apps->named; c < apps->named + apps->count; c++) {
            char name[NAME_BYTES];
            fmt(name, sizeof(name), "%.*s", (int)c->name.len, (const char *)c->name.ptr);
            json_key_cstr(j, name, c->line);
        }
        json_object_end(j);
    }
    if (apps->host_files != NULL) {
        json_key_cstr(j, "host_files", apps->host_files);
    }
    if (apps->image_count > 0) {
        write_images(apps, j);
    }
    if (apps->wait_ns != 0) {
        json_key_i64(j, "wait_ns", apps->wait_ns);
    }
    if (apps->beside != NULL) {
        json_key_array(j, "command");
        for (const char *const *word = apps->beside; *word != NULL; word++) {
            json_cstr(j, *word);
        }
        json_array_end(j);
    }
}

void resultdb_write_inputs(const struct run_inputs *inputs, struct json *j)
{
    if (inputs->on != NULL) {
        json_key_cstr(j, "platform", inputs->on);
        json_key_cstr(j, "flags", inputs->flags != NULL ? inputs->flags : "");
    }
    if (inputs->env != NULL) {
        json_key_cstr(j, "env", inputs->env);
    }
    if (inputs->tls) {
        json_key_bool(j, "tls", true);
    }
    write_apps(&inputs->apps, j);
}

/* Returns NULL after an error, which SQLite's step and finalize both accept. */
static sqlite3_stmt *select_from(const struct stored *from, const char *sql)
{
    sqlite3_stmt *query = NULL;
    if (sqlite3_prepare_v2(from->db, sql, -1, &query, NULL) != SQLITE_OK ||
        sqlite3_bind_int64(query, 1, from->run) != SQLITE_OK) {
        sqlite3_finalize(query);
        return NULL;
    }
    return query;
}

static const char *column(const struct stored *from, sqlite3_stmt *query, int at)
{
    const char *text = (const char *)sqlite3_column_text(query, at);
    return text != NULL ? mem_strdup(from->mem, text, strlen(text)) : "";
}

/* Returns NULL instead of an empty text. */
static const char *read_text(const struct stored *from, const char *sql)
{
    sqlite3_stmt *query = select_from(from, sql);
    const char *text = sqlite3_step(query) == SQLITE_ROW ? column(from, query, 0) : "";
    sqlite3_finalize(query);
    return *text != '\0' ? text : NULL;
}

static int64_t read_number(const struct stored *from, const char *sql)
{
    sqlite3_stmt *query = select_from(from, sql);
    int64_t number = sqlite3_step(query) == SQLITE_ROW ? sqlite3_column_int64(query, 0) : 0;
    sqlite3_finalize(query);
    return number & INT64_MAX;
}

static void read_named(const struct stored *from, struct app_commands *apps)
{
    sqlite3_stmt *query = select_from(from, EACH("key, value", "apps"));
    while (apps->count < APP_COMMANDS_MAX && sqlite3_step(query) == SQLITE_ROW) {
        struct app_command *command = &apps->named[apps->count++];
        command->name = slice_str(column(from, query, 0));
        command->line = column(from, query, 1);
    }
    sqlite3_finalize(query);
}

static void read_images(const struct stored *from, struct app_commands *apps)
{
    static const char sql[] = EACH("value ->> 'name', value ->> 'path', value ->> 'checksum'",
                                   "images") " AND type = 'object'";
    sqlite3_stmt *query = select_from(from, sql);
    while (apps->image_count < APP_COMMANDS_MAX && sqlite3_step(query) == SQLITE_ROW) {
        struct app_image *image = &apps->images[apps->image_count++];
        image->name = slice_str(column(from, query, 0));
        image->path = column(from, query, 1);
        if (slice_hex_to_u64(slice_str(column(from, query, 2)), &image->checksum) != 0) {
            image->checksum = 0;
        }
    }
    sqlite3_finalize(query);
}

static void read_member(const struct stored *from, struct pod_commands *member)
{
    const char *restart = read_text(from, EACH("value", "member.restart"));
    member->start = read_text(from, EACH("value", "member.start"));
    member->pre_stop = read_text(from, EACH("value", "member.pre_stop"));
    member->volumes = read_text(from, EACH("value", "member.volumes"));
    member->grace_ns = read_number(from, EACH("value", "member.grace_ns"));
    for (enum restart_policy policy = 0; policy < POLICIES && restart != NULL; policy++) {
        if (strcmp(restart, restart_policy_names[policy]) == 0) {
            member->restart = policy;
        }
    }
}

static const char *const *read_command(const struct stored *from)
{
    ARRAY(const char *) words = {0};
    sqlite3_stmt *query = select_from(from, EACH("value", "command"));
    while (sqlite3_step(query) == SQLITE_ROW) {
        const char *word = column(from, query, 0);
        *ARRAY_PUSH(from->mem, words) = word;
    }
    sqlite3_finalize(query);
    if (words.count > 0) {
        *ARRAY_PUSH(from->mem, words) = NULL;
    }
    return words.items;
}

static const char *read_left_out(const struct stored *from)
{
    const char *lines = read_text(from, EACH("value", "not_done"));
    const char *keys = lines != NULL ? strstr(lines, RUN_INPUTS_LEFT_OUT) : NULL;
    if (keys == NULL) {
        return NULL;
    }
    keys += strlen(RUN_INPUTS_LEFT_OUT);
    return mem_strdup(from->mem, keys, strcspn(keys, "\n"));
}

struct run_inputs resultdb_read_inputs(sqlite3 *db, int64_t run, struct mem *mem)
{
    static const char programs[] =
        EACH("group_concat((value ->> 'name') || '=' || (value ->> 'path'), ',')",
             "programs") " AND type = 'object'";
    const struct stored from = {db, run, mem};
    struct run_inputs inputs = {0};
    inputs.on = read_text(&from, EACH("value", "platform"));
    inputs.programs = read_text(&from, programs);
    inputs.flags = read_text(&from, EACH("value", "flags"));
    inputs.left_out = read_left_out(&from);
    inputs.env = read_text(&from, EACH("value", "env"));
    inputs.tls = read_number(&from, EACH("value", "tls")) != 0;
    inputs.apps.host_files = read_text(&from, EACH("value", "host_files"));
    read_member(&from, &inputs.apps.member);
    read_named(&from, &inputs.apps);
    read_images(&from, &inputs.apps);
    inputs.apps.wait_ns = read_number(&from, EACH("value", "wait_ns"));
    inputs.apps.beside = read_command(&from);
    return inputs;
}

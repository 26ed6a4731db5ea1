/* What the output and the results file say about the user's own programs. */
#include "base/json.h"
#include "impl.h"

void print_hidden_lines(const struct journal *journal, struct buf *out)
{
    uint64_t hidden = 0;
    for (size_t i = 0; i < journal->s->instance_count; i++) {
        hidden += journal->instances[i].lines - journal->instances[i].lines_shown;
    }
    if (hidden > 0) {
        buf_printf(out, "%-*s", TITLE_COLUMNS, "apps");
        print_count(out, hidden);
        buf_printf(out, " more line%s of the instances: --story shows them\n",
                   hidden == 1 ? "" : "s");
    }
}

void json_app_commands(const struct scenario *s, const struct app_commands *apps, struct json *j)
{
    if (s->app_count > 0) {
        json_key(j, "apps");
        json_object(j);
        for (size_t i = 0; i < s->app_count; i++) {
            const char *line = app_commands_find(apps, s->apps[i].name);
            json_key(j, s->apps[i].name);
            json_cstr(j, line != NULL ? line : "");
        }
        json_object_end(j);
    }
    if (apps->beside != NULL && apps->wait_ns != 0) {
        json_key(j, "wait_ns");
        json_i64(j, apps->wait_ns);
    }
    if (apps->beside != NULL) {
        json_key(j, "command");
        json_array(j);
        for (const char *const *word = apps->beside; *word != NULL; word++) {
            json_cstr(j, *word);
        }
        json_array_end(j);
    }
}

void save_instances(const struct journal *journal, struct store *store, int64_t number)
{
    static const char *const states[] = {"down", "starting", "ready", "leader", "paused"};
    for (size_t i = 0; i < journal->instance_events.count; i++) {
        const struct instance_event *e = &journal->instance_events.items[i];
        STORE_ROW(store, STORE_INSTANCE, store_int(number),
                  store_int(journal_time(journal, e->time_ns)),
                  store_text(journal->instances[e->instance].name), store_text(states[e->state]),
                  e->line != NULL ? store_text(e->line) : store_null());
    }
}

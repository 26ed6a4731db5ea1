#include "log.h"

void log_reset(struct raft_log *log, struct entry_id base)
{
    log->base = base;
    log->last = base.index;
    log->runs.count = 0;
    log->points.count = 0;
    struct config_point *first = ARRAY_PUSH(log->mem, log->points);
    first->change.index = base.index;
    first->of_snapshot = true;
    first->config.known = base.index == 0;
}

term_t log_term(const struct raft_log *log, index_t index)
{
    for (size_t i = log->runs.count; i-- > 0 && index <= log->last;) {
        if (log->runs.items[i].index <= index) {
            return log->runs.items[i].term;
        }
    }
    return index == log->base.index ? log->base.term : 0;
}

bool log_holds(const struct raft_log *log, struct entry_id entry)
{
    term_t term = log_term(log, entry.index);
    return entry.index <= log->last && (term == 0 || term == entry.term);
}

struct entry_id log_last_before(const struct raft_log *log, term_t term)
{
    index_t last = log->last;
    for (size_t i = log->runs.count; i-- > 0 && log->runs.items[i].term >= term;) {
        last = log->runs.items[i].index - 1;
    }
    return (struct entry_id){last, log_term(log, last)};
}

void log_append(struct raft_log *log, struct entry_id entry)
{
    while (log->runs.count > 0 && log->runs.items[log->runs.count - 1].index >= entry.index) {
        log->runs.count--;
    }
    while (log_points_end(log)[-1].change.index >= entry.index) {
        log->points.count--;
    }
    if (log->runs.count == 0 || log->runs.items[log->runs.count - 1].term != entry.term) {
        *ARRAY_PUSH(log->mem, log->runs) = entry;
    }
    log->last = entry.index;
}

void log_add_change(struct raft_log *log, const struct change *change,
                    const struct change_history *history)
{
    struct config_point *point = ARRAY_PUSH(log->mem, log->points);
    point->change = *change;
    point->config = point[-1].config;
    config_apply(&point->config, change, history);
}

void log_set_config(struct raft_log *log, index_t index, const struct config *config,
                    const struct change_history *history)
{
    const struct config_point *before = log_point(log, index);
    if (before == NULL) {
        return;
    }
    /* No change lies between that point and the index, so the configuration holds there too. */
    size_t at = (size_t)(before - log->points.items);
    log->points.items[at].config = *config;
    for (size_t i = at + 1; i < log->points.count; i++) {
        struct config_point *point = &log->points.items[i];
        point->config = point[-1].config;
        config_apply(&point->config, &point->change, history);
    }
}

const struct config_point *log_point(const struct raft_log *log, index_t index)
{
    for (size_t i = log->points.count; i-- > 0;) {
        if (log->points.items[i].change.index <= index) {
            return &log->points.items[i];
        }
    }
    return NULL;
}

bool log_knows_configs(const struct raft_log *log, index_t from)
{
    const struct config_point *point = log_point(log, from);
    while (point != NULL && point < log_points_end(log) && point->config.known) {
        point++;
    }
    return point == log_points_end(log);
}

index_t log_last_change(const struct raft_log *log, index_t index)
{
    const struct config_point *point = log_point(log, index);
    return point == NULL || point->of_snapshot ? 0 : point->change.index;
}

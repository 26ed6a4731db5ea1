/* Polls `status`, and reports changes as the events of a member. Until the driver has once written
 * a key and read it back, each poll also tries that, and no member counts as serving clients. A
 * founder also has to respond to a get of that key itself. */
#include "impl.h"

#define STEADY_NS   (250 * MS_NS) /* between the polls of a member that has a leader */
#define UNSTEADY_NS (100 * MS_NS)
#define TRIAL_KEY   "quorate-trial/1"
#define TRIAL_VALUE "trial.1"

static void report(const struct server *server, struct obs_event event)
{
    event.member = server->id;
    server->observer->event(server->observer, &event);
}

/* A store without terms gets a new one for each leader. */
static term_t term_of(const struct server *server, const struct reply *reply)
{
    if (reply->has_term) {
        return reply->term;
    }
    if (reply->role != OBS_LEADER) {
        return server->adapter->term;
    }
    /* A leader that outlasts a newer one is the newest again. */
    const struct server *newest = server->adapter->leader;
    bool keeps_term = server->reported.role == OBS_LEADER && newest != NULL &&
                      newest->reported.role == OBS_LEADER;
    return keeps_term ? server->reported.term : server->adapter->term + 1;
}

/* A follower is taken to follow the member that leads its term. */
static void report_role(struct server *server, const struct reply *reply, bool is_first)
{
    struct adapter *adapter = server->adapter;
    struct reported *last = &server->reported;
    term_t term = term_of(server, reply);
    member_id_t leader = 0;
    if (reply->role == OBS_LEADER) {
        leader = server->id;
        adapter->leader = term >= adapter->term ? server : adapter->leader;
        adapter->term = MAX(adapter->term, term);
    } else if (reply->role != OBS_CANDIDATE && term == adapter->term && adapter->leader != NULL &&
               adapter->leader != server && adapter->leader->reported.role == OBS_LEADER) {
        leader = adapter->leader->id;
    }
    if (is_first || reply->role != last->role || term != last->term || leader != last->leader) {
        last->role = reply->role;
        last->term = term;
        last->leader = leader;
        report(server,
               (struct obs_event){.kind = OBS_ROLE,
                                  .role = {.role = reply->role, .term = term, .leader = leader}});
    }
}

static void report_progress(struct server *server, const struct reply *reply)
{
    struct reported *last = &server->reported;
    if (reply->commit > last->commit) {
        last->commit = reply->commit;
        report(server,
               (struct obs_event){.kind = OBS_COMMIT,
                                  .commit = {last->commit, last->term, last->role == OBS_LEADER}});
    }
    if (reply->applied != last->applied) {
        last->applied = reply->applied;
        report(server, (struct obs_event){.kind = OBS_APPLY,
                                          .apply = {.index = last->applied, .term = last->term}});
    }
}

static bool same_config(const struct config *a, const struct config *b)
{
    return memcmp(a, b, sizeof(*a)) == 0;
}

/* Most stores use a configuration before it is committed, and may drop it again. So the newest one
 * is that of the latest leader. Their order stands in for a log index; 0: no leader has shown it.
 */
static void report_config(struct server *server, const struct reply *reply)
{
    struct adapter *adapter = server->adapter;
    struct reported *last = &server->reported;
    const struct config config = reply->has_voters ? reply->config : adapter->configs.items[0];
    index_t index = adapter->configs.count;
    while (index > 0 && !same_config(&config, &adapter->configs.items[index - 1])) {
        index--;
    }
    if (server == adapter->leader && index != adapter->configs.count && config.voters.count > 0) {
        *ARRAY_PUSH(adapter->mem, adapter->configs) = config;
        index = adapter->configs.count;
    }
    if (index != last->config_index || !same_config(&config, &last->config)) {
        last->config = config;
        last->config_index = index;
        report(server, (struct obs_event){.kind = OBS_CONFIG,
                                          .config = {.index = index,
                                                     .voters = config.voters.ids,
                                                     .voter_count = config.voters.count,
                                                     .learners = config.learners.ids,
                                                     .learner_count = config.learners.count}});
    }
}

static void report_status(struct server *server, const struct reply *reply)
{
    struct driver_record *record = server->adapter->options.record;
    bool is_first = !server->reported.booted;
    record->reports_terms |= reply->has_term;
    record->reports_voters |= reply->has_voters;
    record->has_unknown_voters =
        !record->reports_voters && server->adapter->options.driver->changes_voters;
    if (is_first) {
        server->reported.booted = true;
        report(server, (struct obs_event){.kind = OBS_BOOT});
    }
    report_role(server, reply, is_first);
    report_progress(server, reply);
    report_config(server, reply);
    if (!server->reported.published && record->works && !server->awaits_trial) {
        server->reported.published = true;
        report(server, (struct obs_event){.kind = OBS_PUBLISHED});
    }
}

static void await_next(struct server *server)
{
    struct engine *engine = server->adapter->engine;
    int64_t wait_ns = server->reported.leader != 0 ? STEADY_NS : UNSTEADY_NS;
    engine_set(engine, &server->next_poll, engine->now_ns + wait_ns);
}

static void ask(struct server *server, enum driver_op op, void (*done)(struct request *request))
{
    struct json j;
    request_begin(&server->poll, op, &j);
    if (op != DRIVER_STATUS) {
        json_key_cstr(&j, "key", TRIAL_KEY);
    }
    if (op == DRIVER_PUT) {
        json_key_cstr(&j, "value", TRIAL_VALUE);
    }
    json_object_end(&j);
    server->poll.done = done;
    clients_submit(&server->poll);
}

static void on_trial_get(struct request *request)
{
    request->server->adapter->options.record->works |=
        request->reply.result == RESULT_OK &&
        slice_eq_str(buf_slice(&request->reply.value), TRIAL_VALUE);
    await_next(request->server);
}

/* A follower may refuse every request. Without `status`, so does a server that has not started yet,
 * and the two are told apart by the recovery time. */
static void on_own_trial(struct request *request)
{
    struct server *server = request->server;
    const struct driver *driver = server->adapter->options.driver;
    bool has_started =
        driver->offers[DRIVER_STATUS] || server->adapter->engine->now_ns >= driver->recovery_ns;
    bool follows = driver->offers[DRIVER_STATUS] ? server->reported.leader != 0 : has_started;
    struct driver_record *record = server->adapter->options.record;
    server->awaits_trial = request->reply.result != RESULT_OK &&
                           (request->reply.result != RESULT_FAILED || !has_started);
    record->trials_served += request->reply.result == RESULT_OK;
    record->followers_refuse |= request->reply.result == RESULT_FAILED && follows;
    await_next(server);
}

static void on_trial_put(struct request *request)
{
    if (request->reply.result == RESULT_OK) {
        ask(request->server, DRIVER_GET, on_trial_get);
    } else {
        await_next(request->server);
    }
}

static void on_status(struct request *request)
{
    struct server *server = request->server;
    if (request->reply.result == RESULT_OK && request->reply.is_halted) {
        const struct adapter_options *options = &server->adapter->options;
        options->halted(options->data, server->node, buf_cstr(&request->reply.error));
        return;
    }
    if (request->reply.result == RESULT_OK) {
        report_status(server, &request->reply);
    }
    bool follows = server->reported.leader != 0 && server->reported.role != OBS_LEADER;
    if (!server->adapter->options.record->works && !follows) {
        ask(server, DRIVER_PUT, on_trial_put);
    } else if (server->adapter->options.record->works && server->awaits_trial) {
        ask(server, DRIVER_GET, on_own_trial);
    } else {
        await_next(server);
    }
}

static void on_poll_due(struct engine_event *event)
{
    struct server *server = container_of(event, struct server, next_poll);
    const struct adapter_options *options = &server->adapter->options;
    if (node_is_paused(server->node)) {
        await_next(server);
    } else if (options->driver->offers[DRIVER_STATUS]) {
        ask(server, DRIVER_STATUS, on_status);
    } else if (!options->record->works) {
        ask(server, DRIVER_PUT, on_trial_put);
    } else if (server->awaits_trial) {
        ask(server, DRIVER_GET, on_own_trial);
    } else {
        report_status(server, &(struct reply){.role = OBS_FOLLOWER});
    }
}

void status_start(struct server *server)
{
    server->reported = (struct reported){.role = OBS_FOLLOWER};
    server->next_poll.run = on_poll_due;
    await_next(server);
}

void status_hurry(struct adapter *adapter)
{
    for (size_t i = 0; i < adapter->servers.count; i++) {
        struct engine_event *next = &adapter->servers.items[i]->next_poll;
        if (engine_is_set(next)) {
            engine_set(adapter->engine, next, adapter->engine->now_ns);
        }
    }
}

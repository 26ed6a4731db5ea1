/* Joins an existing cluster. Its members know this member's ID, by the peer URLs with which it was
 * added. */
#include "base/assert.h"
#include "base/probe.h"
#include "boot/boot.h"
#include "links/links.h"
#include "names/names.h"
#include "node.h"

struct join {
    struct server *server;
    struct membership initial; /* members in --initial-cluster */
    struct membership found;   /* members in the answer that was received last */
    size_t member_next;        /* index in `initial` of the member to ask next */
    size_t url_next;
    /* The first round waits only an election timeout for each member, because the quorum may need
     * this one while others are unreachable. If it has left a member out, a patient one follows. */
    bool is_patient;
    bool has_timed_out;
    struct buf not_built; /* why the first URL that this version cannot dial was skipped */
    struct buf mismatch;  /* why an answer did not fit the flags; empty: none has come yet */
    bool mismatch_lists;  /* the answer that `mismatch` describes lists this member */
    struct names names;   /* host names, looked up if URLs differ as texts */
    struct peer_fetch fetch;
    bool fetching;
    bool dropped;
};

static void ask_next(struct join *join);

static void release(struct join *join)
{
    struct mem *mem = join->server->env->mem;
    names_fini(&join->names);
    membership_fini(&join->initial);
    membership_fini(&join->found);
    buf_fini(&join->mismatch);
    buf_fini(&join->not_built);
    mem_free(mem, join);
}

void join_free(struct server *server)
{
    struct join *join = server->join;
    server->join = NULL;
    if (join == NULL) {
        return;
    }
    if (join->fetching) {
        join->dropped = true;
        peer_fetch_cancel(&join->fetch);
        return; /* the struct is freed when the request has ended */
    }
    release(join);
}

/* Reads a member's answer and finds this member's ID in it. Returns ERR_INVALID, with a text in
 * `why`, if the answer does not fit the flags. */
static int take_answer(struct join *join, struct slice body, member_id_t *own, struct buf *why)
{
    struct server *server = join->server;
    struct slice text;
    uint64_t cluster = 0;
    membership_fini(&join->found);
    membership_init(&join->found, server->env->mem);
    if (!peer_fetch_field(&join->fetch, "X-Etcd-Cluster-Id", &text) ||
        slice_hex_to_u64(text, &cluster) != 0 || cluster == 0 ||
        membership_read_json(&join->found, body) != 0) {
        PROBE("server.join_bad_answer");
        return ERR_PROTO;
    }
    membership_set_cluster_id(&join->found, cluster);
    return membership_match(&join->initial, &join->found, slice_str(server->config.name), NULL, own,
                            why);
}

/* True if the last answer lists a member at this one's first peer URL. */
static bool lists_self(const struct join *join)
{
    const struct member *own =
        membership_find_name(&join->initial, slice_str(join->server->config.name));
    bool found = false;
    for (size_t i = 0; i < join->found.count; i++) {
        const struct member_urls *urls = &join->found.members[i]->peer_urls;
        for (size_t k = 0; k < urls->count; k++) {
            found = found || membership_same_url(urls->at[k], own->peer_urls.at[0], NULL);
        }
    }
    return found;
}

/* Continues after the answer of a member, or after a failed request. `why` is the text for
 * ERR_INVALID. */
static void judge(struct join *join, int rv, member_id_t own, struct buf *why)
{
    struct server *server = join->server;
    if (rv == 0 && membership_find(&join->found, own)->client_urls.count > 0) {
        /* This member has run before, so its log is lost. etcd lets it join, and panics later. */
        PROBE("server.join_without_log");
        server->id = own;
        links_log_is_gone(server);
    } else if (rv == 0) {
        boot_create(server, join->found.cluster_id, own);
    } else if (rv == ERR_INVALID) {
        /* The member that answered may lag and not know this member yet, or belong to another
         * cluster, so the next one is asked. If no answer fits, the first mismatch with a list that
         * has this member is reported, or else the first one; etcd exits at the first one. */
        PROBE("server.join_mismatch");
        bool lists = lists_self(join);
        if (join->mismatch.len == 0 || (lists && !join->mismatch_lists)) {
            buf_clear(&join->mismatch);
            buf_add_slice(&join->mismatch, buf_slice(why));
            join->mismatch_lists = lists;
        }
        ask_next(join);
    } else {
        LOG(server->env, WARN, "could not get cluster response", log_str("from", join->fetch.host),
            log_err(rv));
        ask_next(join);
    }
}

static void names_found(struct names *names)
{
    struct join *join = names->data;
    struct slice name = slice_str(join->server->config.name);
    member_id_t own = 0;
    struct buf why;
    buf_init(&why, join->server->env->mem);
    int rv = membership_match(&join->initial, &join->found, name, &names->hosts, &own, &why);
    judge(join, rv, own, &why);
    buf_fini(&why);
}

/* Looks up the host names, because the flags and the answer may name the same host differently.
 * Returns false if there is no host name to look up. */
static bool look_up(struct join *join)
{
    const struct membership *lists[] = {&join->initial, &join->found};
    names_fini(&join->names);
    names_init(&join->names, join->server->env);
    join->names.done = names_found;
    join->names.data = join;
    for (size_t i = 0; i < 2 && join->initial.count == join->found.count; i++) {
        for (size_t m = 0; m < lists[i]->count; m++) {
            membership_hosts_add(&join->names.hosts, &lists[i]->members[m]->peer_urls);
        }
    }
    if (join->names.hosts.count == 0) {
        return false;
    }
    names_look_up(&join->names, NAMES_LIMIT_NS);
    return true;
}

static void fetched(struct peer_fetch *fetch, int err, int status, struct slice body)
{
    struct join *join = fetch->data;
    struct server *server = join->server;
    member_id_t own = 0;
    struct buf why;
    join->fetching = false;
    join->has_timed_out |= err == ERR_TIMEOUT;
    server->fetches--;
    if (join->dropped) {
        release(join);
        stop_continue(server);
        return;
    }
    buf_init(&why, server->env->mem);
    int rv = err != 0 ? err : status != 200 ? ERR_PROTO : take_answer(join, body, &own, &why);
    if (rv != ERR_INVALID || !look_up(join)) {
        judge(join, rv, own, &why);
    }
    buf_fini(&why);
}

/* False if all members were asked. Begins the patient round if that is due. */
static bool has_next(struct join *join)
{
    if (join->member_next == join->initial.count && join->has_timed_out && !join->is_patient) {
        join->is_patient = true;
        join->member_next = 0;
    }
    return join->member_next < join->initial.count;
}

static void ask_next(struct join *join)
{
    struct server *server = join->server;
    const struct member *own = membership_find_name(&join->initial, slice_str(server->config.name));
    while (has_next(join)) {
        const struct member *member = join->initial.members[join->member_next];
        if (member == own || join->url_next >= member->peer_urls.count) {
            join->member_next++;
            join->url_next = 0;
            continue;
        }
        struct url url;
        const struct member_urls one = {1, {member->peer_urls.at[join->url_next++]}};
        struct buf *why = join->not_built.len == 0 ? &join->not_built : NULL;
        if (membership_check_built(&one, "--initial-cluster", why) != 0) {
            continue;
        }
        int rv = url_parse(one.at[0], &url);
        ASSERT(rv == 0);
        join->fetching = true;
        server->fetches++;
        join->fetch.done = fetched;
        join->fetch.data = join;
        const struct peer_fetch_request request = {
            .host = url.host,
            .port = url.port,
            .tls = url.secure ? server->peer_tls : NULL,
            .target = slice_str("/members"),
            .timeout_ns = server->config.election_ns + (join->is_patient ? SEC_NS : 0),
        };
        peer_fetch_start(&join->fetch, server->env, &request);
        return;
    }
    const char *why = "cannot fetch cluster info from peer urls: could not retrieve cluster "
                      "information from the given URLs";
    if (join->mismatch.len > 0) {
        why = buf_cstr(&join->mismatch);
    } else if (join->fetch.done == NULL && join->not_built.len > 0) {
        why = buf_cstr(&join->not_built); /* none of the members' URLs could be connected to */
    }
    server_fatal(server, why);
}

void join_start(struct server *server)
{
    struct join *join = mem_zalloc(server->env->mem, 1, sizeof(*join));
    struct buf why;
    server->join = join;
    server->phase = SERVER_JOINING;
    join->server = server;
    membership_init(&join->initial, server->env->mem);
    membership_init(&join->found, server->env->mem);
    buf_init(&join->mismatch, server->env->mem);
    buf_init(&join->not_built, server->env->mem);
    buf_init(&why, server->env->mem);
    int rv = membership_parse(&join->initial, slice_str(server->config.initial_cluster),
                              slice_str(server->config.initial_token), &why);
    if (rv == 0) {
        rv = membership_check_existing(&join->initial, slice_str(server->config.name), &why);
    }
    if (rv != 0) {
        server_fatal(server, buf_cstr(&why));
    } else {
        ask_next(join);
    }
    buf_fini(&why);
}

void join_dial(struct server *server)
{
    const struct membership *found = &server->join->found;
    const struct member *own = membership_find(found, server->id);
    server->joined_as_voter = own != NULL && !own->is_learner;
    for (size_t i = 0; i < found->count; i++) {
        const struct member *member = found->members[i];
        struct peer_address addresses[MEMBER_URLS_MAX];
        size_t count = members_addresses(server, &member->peer_urls, addresses);
        if (member->id != server->id && count > 0) {
            peers_set(&server->peers, member->id, addresses, count);
        }
    }
}

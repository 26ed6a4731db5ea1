/* The commands `lease grant`, `revoke`, `timetolive`, `list` and `keep-alive`. */
#include "private.h"
#include "renew.h"
#include "text.h"

/* Parses the lease ID that is the only argument. Returns 0, or ERR_USAGE after ending the
 * program. */
static int lease_of(struct ctl *ctl, const char *usage, int64_t *id)
{
    struct buf error;
    int rv = 0;
    if (ctl->flags.arg_count != 1) {
        ctl_fail(ctl, EXIT_ARGUMENTS, "%s", usage);
        return ERR_USAGE;
    }
    buf_init(&error, ctl->mem);
    if (text_hex_i64(ctl->flags.args[0], id, &error) != 0) {
        ctl_fail(ctl, EXIT_ARGUMENTS, "bad lease ID arg (%s), expecting ID in Hex",
                 buf_cstr(&error));
        rv = ERR_USAGE;
    }
    buf_fini(&error);
    return rv;
}

/* Returns the session of a successful call. After an error, ends the program and returns NULL. */
static struct session *changed(struct client_call *call, const char *verb)
{
    struct session *session = ctl_done(call);
    if (session != NULL && call->status != GRPC_OK) {
        struct slice error = ctl_error(session);
        ctl_fail(session->ctl, EXIT_ERROR, "failed to %s lease (%.*s)", verb, (int)error.len,
                 (const char *)error.ptr);
        return NULL;
    }
    return session;
}

static void granted(struct client_call *call)
{
    struct session *session = changed(call, "grant");
    if (session != NULL) {
        print_lease_grant(session->ctl, (const Etcdserverpb__LeaseGrantResponse *)call->response);
    }
}

void command_lease_grant(struct ctl *ctl)
{
    Etcdserverpb__LeaseGrantRequest request;
    struct buf error;
    if (ctl->flags.arg_count != 1) {
        ctl_fail(ctl, EXIT_ARGUMENTS, "lease grant command needs TTL argument");
        return;
    }
    etcdserverpb__lease_grant_request__init(&request);
    buf_init(&error, ctl->mem);
    if (text_i64(ctl->flags.args[0], &request.ttl, &error) != 0) {
        ctl_fail(ctl, EXIT_ARGUMENTS, "bad TTL (%s)", buf_cstr(&error));
    } else {
        (void)ctl_ask(ctl, &client_lease_grant, &request.base, granted);
    }
    buf_fini(&error);
}

static void revoked(struct client_call *call)
{
    struct session *session = changed(call, "revoke");
    if (session != NULL) {
        print_lease_revoke(session->ctl, (const Etcdserverpb__LeaseRevokeResponse *)call->response);
    }
}

void command_lease_revoke(struct ctl *ctl)
{
    Etcdserverpb__LeaseRevokeRequest request;
    if (lease_of(ctl, "lease revoke command needs 1 argument", &ctl->lease) == 0) {
        etcdserverpb__lease_revoke_request__init(&request);
        request.id = ctl->lease;
        (void)ctl_ask(ctl, &client_lease_revoke, &request.base, revoked);
    }
}

/* Returns the session of a successful call. After an error, ends the program with the exit status
 * that etcdctl has for questions about leases, and returns NULL. */
static struct session *answered(struct client_call *call)
{
    struct session *session = ctl_done(call);
    if (session != NULL && call->status != GRPC_OK) {
        struct slice error = ctl_error(session);
        ctl_fail(session->ctl, EXIT_CONNECTION, "%.*s", (int)error.len, (const char *)error.ptr);
        return NULL;
    }
    return session;
}

static void looked(struct client_call *call)
{
    struct session *session = answered(call);
    if (session != NULL) {
        print_lease_time(session->ctl,
                         (const Etcdserverpb__LeaseTimeToLiveResponse *)call->response);
    }
}

void command_lease_timetolive(struct ctl *ctl)
{
    Etcdserverpb__LeaseTimeToLiveRequest request;
    if (lease_of(ctl, "lease timetolive command needs lease ID as argument", &ctl->lease) == 0) {
        etcdserverpb__lease_time_to_live_request__init(&request);
        request.id = ctl->lease;
        request.keys = flag_bool(&ctl->flags, F_KEYS);
        (void)ctl_ask(ctl, &client_lease_time_to_live, &request.base, looked);
    }
}

static void listed(struct client_call *call)
{
    struct session *session = answered(call);
    if (session != NULL) {
        print_leases(session->ctl, (const Etcdserverpb__LeaseLeasesResponse *)call->response);
    }
}

void command_lease_list(struct ctl *ctl)
{
    Etcdserverpb__LeaseLeasesRequest request;
    etcdserverpb__lease_leases_request__init(&request);
    (void)ctl_ask(ctl, &client_lease_leases, &request.base, listed);
}

/* keep-alive ----------------------------------------------------------------------------------- */

static void job_fini(struct ctl *ctl)
{
    renewing_fini(ctl->job);
    mem_free(ctl->mem, ctl->job);
}

static void renewed(struct renewing *renewing, const Etcdserverpb__LeaseKeepAliveResponse *answer)
{
    struct ctl *ctl = renewing->ctl;
    if (print_lease_kept(ctl, answer) && flag_bool(&ctl->flags, F_ONCE)) {
        ctl_exit(ctl, EXIT_OK);
    }
}

static void failed(struct renewing *renewing, struct slice error)
{
    struct ctl *ctl = renewing->ctl;
    if (flag_bool(&ctl->flags, F_ONCE)) {
        ctl_fail(ctl, EXIT_CONNECTION, "%.*s", (int)error.len, (const char *)error.ptr);
    } else if (renewing->refusals == 1) {
        ctl_warn(ctl, "the renewal was refused: %.*s; still trying\n", (int)error.len,
                 (const char *)error.ptr);
    }
}

static void gone(struct renewing *renewing)
{
    struct ctl *ctl = renewing->ctl;
    if (flag_bool(&ctl->flags, F_ONCE)) {
        ctl_fail(ctl, EXIT_CONNECTION, "%s", err_text(ERR_ETCD_LEASE_NOT_FOUND));
    } else {
        ctl_printf(ctl, "lease %016llx expired or revoked.\n", (unsigned long long)ctl->lease);
        ctl_exit(ctl, EXIT_OK);
    }
}

void command_lease_keep_alive(struct ctl *ctl)
{
    if (lease_of(ctl, "lease keep-alive command needs lease ID as argument", &ctl->lease) != 0 ||
        print_check_format(ctl) != 0) {
        return;
    }
    struct session *session = ctl_session(ctl, ctl->flags.endpoints, ctl->flags.endpoint_count);
    if (session == NULL) {
        return;
    }
    struct renewing *renewing = mem_zalloc(ctl->mem, 1, sizeof(*renewing));
    *renewing = (struct renewing){.renewed = renewed, .failed = failed, .gone = gone};
    ctl->job = renewing;
    ctl->job_fini = job_fini;
    renewing_begin(renewing, session, ctl->lease, 0);
}

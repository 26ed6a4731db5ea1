/* The health pages: /health of etcd 3.4, and /livez and /readyz as etcd has them since 3.5.11.
 *
 * Each page runs some of the checks below. Of /livez and /readyz, each check is also a page of its
 * own, such as /readyz/linearizable_read; `exclude=NAME` leaves a check out, and `verbose` lists
 * the results. /health takes `exclude=ALARM`, and with `serializable=true` it needs no leader. */
#include "base/list.h"
#include "base/probe.h"
#include "http/form.h"
#include "http/http.h"
#include "links/links.h"
#include "rpc/rpc.h"

/* Time limit for the read of /health in etcd 3.4. The other pages wait as long as a client's read.
 */
#define HEALTH_TIMEOUT_NS SEC_NS

enum check {
    CHECK_CORRUPTION,
    CHECK_SERIALIZABLE_READ,
    CHECK_LINEARIZABLE_READ,
    CHECK_NOT_LEARNER,
    CHECKS
};

static const char *const names[CHECKS] = {"data_corruption", "serializable_read",
                                          "linearizable_read", "non_learner"};

/* A set of checks has one bit for each of them. */
#define BIT(check) (1u << (check))
#define LIVEZ      BIT(CHECK_SERIALIZABLE_READ)
#define READYZ     (BIT(CHECKS) - 1u)

struct health {
    struct read_wait read;
    struct http_later later;
    struct server *server;
    const struct http_field *fields;
    size_t field_count;
    unsigned checks; /* set of checks that the page makes; 0: the page is /health */
    bool verbose;
    bool serializable;
    unsigned excluded_alarms; /* one bit for each enum alarm_type */
};

static void answer_health(struct health *health, bool healthy)
{
    struct server *server = health->server;
    struct http_exchange *exchange = health->later.exchange;
    *(healthy ? &server->counts.healthy : &server->counts.unhealthy) += 1;
    if (!healthy) {
        http_answer_error(exchange, 503, "{\"health\":\"false\"}", health->fields,
                          health->field_count);
        return;
    }
    const struct http_answer answer = {.status = 200,
                                       .fields = health->fields,
                                       .field_count = health->field_count,
                                       .body = slice_str("{\"health\":\"true\"}")};
    http_answer(exchange, &answer);
}

/* Returns 0, or the reason why the check has failed. read_err: the result of the linearizable
 * read. */
static int result_of(const struct server *server, enum check check, int read_err)
{
    switch (check) {
    case CHECK_CORRUPTION: return alarms_any(&server->alarms, ALARM_CORRUPT) ? ERR_CORRUPT : 0;
    case CHECK_LINEARIZABLE_READ: return read_err;
    case CHECK_NOT_LEARNER: return members_is_learner(server) ? ERR_ETCD_LEARNER_RPC : 0;
    default: return 0; /* a serializable read never fails, though it may wait for a snapshot */
    }
}

static void answer_checks(struct health *health, int read_err)
{
    struct server *server = health->server;
    struct http_exchange *exchange = health->later.exchange;
    struct buf text;
    bool failed = false;
    buf_init(&text, server->env->mem);
    for (unsigned i = 0; i < CHECKS; i++) {
        if ((health->checks & BIT(i)) == 0) {
            continue;
        }
        int err = result_of(server, i, read_err);
        if (err != 0) {
            failed = true;
            buf_printf(&text, "[-]%s failed: %s\n", names[i], err_text(err));
        } else {
            buf_printf(&text, "[+]%s ok\n", names[i]);
        }
    }
    if (!failed) {
        text.len = health->verbose ? text.len : 0;
        buf_add_str(&text, "ok");
    }
    http_answer_error(exchange, failed ? 503 : 200, buf_cstr(&text), health->fields,
                      health->field_count);
    buf_fini(&text);
}

static void answer(struct health *health, int read_err)
{
    if (health->checks == 0) {
        answer_health(health, read_err == 0);
    } else {
        answer_checks(health, read_err);
    }
    mem_free(health->server->env->mem, health);
}

static void on_read(struct read_wait *read, int err)
{
    answer(container_of(read, struct health, read), err);
}

static void on_gone(struct http_later *later)
{
    struct health *health = container_of(later, struct health, later);
    read_cancel(&health->read);
    mem_free(health->server->env->mem, health);
}

static bool is_alarmed(const struct health *health)
{
    const struct alarms *alarms = &health->server->alarms;
    for (size_t i = 0; i < alarms->count; i++) {
        if ((health->excluded_alarms & BIT(alarms->at[i].type)) == 0) {
            return true;
        }
    }
    return false;
}

/* Begins with the checks that need no read, so that a member without a leader answers at once. */
static void begin(struct health *health)
{
    struct server *server = health->server;
    bool stopping = server->phase >= SERVER_REMOVED;
    bool failed = stopping || is_alarmed(health) || (server->leader == 0 && !health->serializable);
    if (health->checks == 0 && (failed || health->serializable)) {
        answer(health, failed ? ERR_ETCD_NO_LEADER : 0);
        return;
    }
    bool reads = health->checks == 0 || (health->checks & BIT(CHECK_LINEARIZABLE_READ)) != 0;
    if (!reads || stopping || members_is_learner(server)) {
        /* A learner makes no linearizable reads; as in etcd, it is healthy while it has a leader.
         */
        answer(health, stopping ? ERR_ETCD_STOPPED : server->leader == 0 ? ERR_ETCD_NO_LEADER : 0);
        return;
    }
    int64_t limit_ns = health->checks == 0 ? HEALTH_TIMEOUT_NS : server_request_timeout_ns(server);
    health->read.ready = on_read;
    read_begin(server, &health->read, env_now_ns(server->env) + limit_ns);
}

/* Returns the check of this name, or CHECKS. */
static unsigned check_of(struct slice name)
{
    unsigned i = 0;
    while (i < CHECKS && !slice_eq_str(name, names[i])) {
        i++;
    }
    return i;
}

/* Returns the checks of a page; 0 if there is no such page. */
static unsigned checks_of(struct slice path)
{
    static const struct {
        const char *path;
        unsigned checks;
    } pages[] = {{"/livez", LIVEZ}, {"/readyz", READYZ}};
    for (size_t i = 0; i < sizeof(pages) / sizeof(pages[0]); i++) {
        struct slice rest = slice_from(path, strlen(pages[i].path));
        if (!slice_starts_with(path, pages[i].path)) {
            continue;
        }
        if (rest.len == 0) {
            return pages[i].checks;
        }
        unsigned check = rest.ptr[0] == '/' ? check_of(slice_from(rest, 1)) : CHECKS;
        return check < CHECKS ? pages[i].checks & BIT(check) : 0;
    }
    return 0;
}

static void read_query(struct health *health, struct slice query)
{
    struct buf value;
    buf_init(&value, health->server->env->mem);
    health->serializable = http_form_find(query, "serializable", &value) == 0 &&
                           slice_eq_str(buf_slice(&value), "true");
    health->verbose = http_form_find(query, "verbose", &value) == 0;
    while (query.len > 0) {
        buf_clear(&value);
        if (http_form_find(slice_cut(&query, '&'), "exclude", &value) == 0) {
            struct slice name = buf_slice(&value);
            health->checks &= ~BIT(check_of(name));
            health->excluded_alarms |= slice_eq_str(name, "NOSPACE") ? BIT(ALARM_NOSPACE) : 0;
            health->excluded_alarms |= slice_eq_str(name, "CORRUPT") ? BIT(ALARM_CORRUPT) : 0;
        }
    }
    buf_fini(&value);
}

bool page_health(struct server *server, struct http_exchange *exchange,
                 const struct http_request *request, const struct http_field *fields,
                 size_t field_count)
{
    unsigned checks = checks_of(request->path);
    if (checks == 0 && !slice_eq_str(request->path, "/health")) {
        return false;
    }
    if (!slice_eq_str(request->method, "GET")) {
        http_answer_not_allowed(exchange, "GET", fields, field_count);
        return true;
    }
    struct health *health = mem_zalloc(server->env->mem, 1, sizeof(*health));
    health->server = server;
    health->fields = fields;
    health->field_count = field_count;
    health->checks = checks;
    read_query(health, request->query);
    if (checks != 0) {
        /* An additional bit, so that the set is not 0 even if the client excludes all checks. */
        health->checks |= BIT(CHECKS);
    }
    health->later.gone = on_gone;
    http_answer_later(exchange, &health->later);
    begin(health);
    return true;
}

/* What a StatefulSet and its headless service give to pods: replicas, variables and names. */
#include "base/each.h"
#include "pods/pods.h"
#include "target/target.h"

static bool has_flags(const struct scenario *s)
{
    size_t count = s->flags.count;
    for (size_t i = 0; i < s->member_count; i++) {
        count += s->members[i].flags.count;
    }
    for (size_t i = 0; i < s->step_count; i++) {
        count += s->steps[i].action.flags.count;
    }
    return count > 0;
}

void pods_make(struct timeline *t)
{
    if (t->journal->options.apps.member.start == NULL) {
        return;
    }
    t->pods = mem_zalloc(t->mem, 1, sizeof(*t->pods));
    t->pod_delegate = &pod_steps;
    t->pods->revision = 1;
    t->cluster.follows_others = true;
    t->pods->volumes = t->journal->options.apps.member.volumes;
    if (has_flags(t->s)) {
        journal_not_done(
            t->journal, NOT_DONE_DROPPED, 0,
            "members run without the scenario's `flags`; only --start-command configures them");
    }
    for (size_t i = 0; i < t->member_count; i++) {
        struct member *m = &t->members[i];
        t->pods->replicas |= m->spec->listed ? bit(i) : 0;
        if (m->host != NULL) {
            pod_init(&t->pods->all[i], t, m);
        }
    }
    pods_publish(t);
}

/* Variables -------------------------------------------------------------------------------------*/

static const char *list_peers(struct timeline *t)
{
    struct buf peers = {.mem = t->mem};
    for (uint64_t rest = t->pods->replicas; rest != 0; rest &= rest - 1) {
        const struct member_spec *spec = t->members[__builtin_ctzll(rest)].spec;
        buf_printf(&peers, "%s%s=%s", peers.len > 0 ? "," : "", spec->name, spec->peer_url);
    }
    return buf_cstr(&peers);
}

static const char *count_replicas(struct timeline *t)
{
    return journal_text(t->journal, "%d", __builtin_popcountll(t->pods->replicas));
}

static void set_default(struct pod *pod, const char *name, const char *value)
{
    ARRAY_EACH (var, pod->vars) {
        if (strcmp(var->name, name) == 0) {
            return;
        }
    }
    *PUSH(pod->t, pod->vars) = (struct env_var){name, value};
}

void pod_configure(struct pod *pod)
{
    struct timeline *t = pod->t;
    struct journal *journal = t->journal;
    const struct member_spec *spec = pod->m->spec;
    const struct app_image *image =
        app_commands_image(&journal->options.apps, slice_str(POD_IMAGE_NAME));
    const char *host = spec->dns_name != NULL ? spec->dns_name : spec->host;
    pod->vars.count = 0;
    set_default(pod, "HOSTNAME", spec->name);
    set_default(pod, "QUORATE_NAME", spec->name);
    set_default(pod, "QUORATE_HOST", spec->host);
    set_default(pod, "QUORATE_DIR", TASK_OWN_DIR);
    set_default(pod, "QUORATE_PEER_URL", spec->peer_url);
    set_default(pod, "QUORATE_CLIENT_URL",
                journal_text(journal, "%s://%s:%d",
                             journal_clients_have_tls(journal) ? "https" : "http", host,
                             (int)spec->client_port));
    set_default(pod, "QUORATE_PEERS", list_peers(t));
    set_default(pod, "QUORATE_REPLICAS", count_replicas(t));
    set_default(pod, "QUORATE_REVISION", journal_text(journal, "%u", t->pods->revision));
    if (t->s->pod_domain != NULL) {
        set_default(pod, "QUORATE_DOMAIN", t->s->pod_domain);
    }
    set_default(pod, "PYTHONUNBUFFERED", "1");
    ARRAY_EACH (variable, journal->options.target->variables) {
        set_default(pod, variable->name, variable->value);
    }
    for (size_t i = 0; image != NULL && i < image->env.count; i++) {
        set_default(pod, image->env.items[i].name, image->env.items[i].value);
    }
}

void pod_add_present_replicas(struct pod *pod)
{
    set_default(pod, "QUORATE_REPLICAS_NOW", count_replicas(pod->t));
}

/* Names -----------------------------------------------------------------------------------------*/

/* Returns 1.0.0.10.in-addr.arpa for 10.0.0.1. */
static const char *reverse_name(struct journal *journal, const char *address)
{
    const char *name = "in-addr.arpa";
    for (struct slice rest = slice_str(address); rest.len > 0;) {
        const struct slice part = slice_cut(&rest, '.');
        name = journal_text(journal, "%.*s.%s", (int)part.len, (const char *)part.ptr, name);
    }
    return name;
}

static void set_servers(struct timeline *t, const char *name, struct dns_server *servers,
                        size_t count)
{
    platform_set_dns(t->platform,
                     &(struct dns_record){.name = name, .servers = servers, .server_count = count});
}

void pods_publish(struct timeline *t)
{
    const char *domain = t->s->pod_domain;
    struct dns_server peers[SCENARIO_MEMBERS_MAX];
    size_t count = 0;
    if (domain == NULL) {
        return;
    }
    for (size_t i = 0; i < t->member_count; i++) {
        const struct member_spec *spec = t->members[i].spec;
        const bool exists = t->pods->all[i].state != POD_ABSENT;
        if (!spec->startable) {
            continue;
        }
        peers[count] = (struct dns_server){spec->dns_name, spec->peer_port};
        platform_set_dns(t->platform, &(struct dns_record){.name = spec->dns_name,
                                                           .address = exists ? spec->host : NULL});
        set_servers(t, reverse_name(t->journal, spec->host), &peers[count], exists);
        count += exists;
    }
    set_servers(t, domain, peers, count);
    const char *service = t->s->tls != TLS_NOWHERE ? "_etcd-server-ssl" : "_etcd-server";
    set_servers(t, journal_text(t->journal, "%s._tcp.%s", service, domain), peers, count);
}

/* The records of pods in DNS. */
#include "pods/network.h"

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

/* The records of the name server that all machines ask. */
#include <string.h>

#include "base/fmt.h"
#include "base/text.h"
#include "impl.h"

struct dns_record {
    struct list link;
    char *name;
    char *address; /* address of the name; NULL: it has none */
    struct env_service *services;
    size_t service_count;
};

static struct dns_record *find_exactly(const struct net *net, const char *name)
{
    list_each (it, &net->dns) {
        struct dns_record *record = container_of(it, struct dns_record, link);
        if (strcmp(record->name, name) == 0) {
            return record;
        }
    }
    return NULL;
}

static bool is_empty(const struct dns_record *record)
{
    return record == NULL || (record->address == NULL && record->service_count == 0);
}

static const struct dns_record *find(const struct net *net, const char *name)
{
    const struct dns_record *exact = find_exactly(net, name);
    char full[NET_NAME_MAX];
    if (net->dns_search == NULL || !is_empty(exact) || net_resolve(net, name) != 0) {
        return exact;
    }
    const size_t len = strlen(name);
    if (len > 0 && name[len - 1] == '.') {
        fmt(full, sizeof(full), "%.*s", (int)len - 1, name);
        return find_exactly(net, full);
    }
    for (struct slice rest = slice_str(net->dns_search); rest.len > 0;) {
        const struct slice domain = slice_cut(&rest, ' ');
        fmt(full, sizeof(full), "%s.%.*s", name, (int)domain.len, (const char *)domain.ptr);
        const struct dns_record *found = find_exactly(net, full);
        if (!is_empty(found)) {
            return found;
        }
    }
    return exact;
}

void net_dns_search(struct net *net, const char *domains)
{
    net->dns_search = domains;
}

bool net_dns_is_short(const struct net *net, const char *name)
{
    return find(net, name) != find_exactly(net, name);
}

/* Returns the record of the name, after removing its address and its services. Creates the record
 * if it does not exist. */
static struct dns_record *renew(struct net *net, const char *name)
{
    struct dns_record *record = find_exactly(net, name);
    if (record == NULL) {
        record = mem_zalloc(net->mem, 1, sizeof(*record));
        record->name = text_copy(net->mem, name);
        list_push_back(&net->dns, &record->link);
    }
    mem_free(net->mem, record->address);
    mem_free(net->mem, record->services);
    record->address = NULL;
    record->services = NULL;
    record->service_count = 0;
    return record;
}

void net_dns_host(struct net *net, const char *name, const char *address)
{
    struct dns_record *record = renew(net, name);
    if (address != NULL) {
        record->address = text_copy(net->mem, address);
    }
}

void net_dns_services(struct net *net, const char *name, const struct env_service *at, size_t count)
{
    struct dns_record *record = renew(net, name);
    if (count > 0) {
        record->services = mem_alloc(net->mem, count * sizeof(*at));
        memcpy(record->services, at, count * sizeof(*at));
        record->service_count = count;
    }
}

void net_dns_delay(struct net *net, int64_t delay_ns)
{
    net->dns_delay_ns = delay_ns;
}

int64_t net_dns_wait(const struct net *net, const char *name)
{
    return find(net, name) != NULL ? net->dns_delay_ns : 0;
}

const char *net_dns_address(const struct net *net, const char *name)
{
    const struct dns_record *record = find(net, name);
    return record == NULL ? name : record->address;
}

const char *net_dns_first_address(const struct net *net, const char *name)
{
    const struct env_service *servers;
    return net_dns_address(net, net_dns_find(net, name, &servers) > 0 ? servers->host : name);
}

size_t net_dns_find(const struct net *net, const char *name, const struct env_service **at)
{
    const struct dns_record *record = find(net, name);
    *at = record != NULL ? record->services : NULL;
    return record != NULL ? record->service_count : 0;
}

void dns_free(struct net *net)
{
    struct list *first;
    while ((first = list_pop_front(&net->dns)) != NULL) {
        struct dns_record *record = container_of(first, struct dns_record, link);
        mem_free(net->mem, record->name);
        mem_free(net->mem, record->address);
        mem_free(net->mem, record->services);
        mem_free(net->mem, record);
    }
}

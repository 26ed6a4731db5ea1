/* The traits of how a cluster begins: its members find each other through DNS or a discovery
 * service, start one by one while faults already happen, or have an older feature level at first.
 */
#include "impl.h"

#include "base/duration.h"
#include "base/text.h"

#define DOMAIN    "test"
#define STARTS_MS 1500 /* within which the members of a cold cluster start */

/* True if nothing in the scenario depends on how its cluster begins. */
static bool is_open(const struct nemesis *nemesis, const struct scenario *s)
{
    const struct run_options *options = &nemesis->journal->options;
    const struct scenario *given = nemesis->journal->given;
    bool plain = !given->cold && given->discovery == 0 && given->dns.count == 0;
    for (size_t i = 0; i < given->member_count; i++) {
        plain = plain && given->members[i].listed && given->members[i].dns_name == NULL;
    }
    return plain && s->focused && s->step_count == 0 && s->expect_count == 0 && !s->leader_given &&
           s->site_count == 0 && options->console == NULL && options->apps.beside == NULL &&
           !members_are_pods(&options->apps.member) && s->app_count == 0 &&
           journal_can(nemesis->journal, HAS_DNS);
}

static struct dns_record *add_record(struct nemesis *nemesis, struct dns_list *dns)
{
    dns->items = mem_resize(nemesis->mem, dns->items, (dns->count + 1) * sizeof(dns->items[0]));
    dns->items[dns->count] = (struct dns_record){0};
    return &dns->items[dns->count++];
}

void beginning_list_in_dns(struct nemesis *nemesis)
{
    struct scenario *s = nemesis->scenario;
    struct dns_record *record = add_record(nemesis, &s->dns);
    record->name = "_etcd-server._tcp." DOMAIN;
    record->server_count = s->listed_count;
    record->servers = mem_zalloc(nemesis->mem, s->listed_count, sizeof(record->servers[0]));
    for (size_t i = 0; i < s->listed_count; i++) {
        record->servers[i] = (struct dns_server){s->members[i].dns_name, s->members[i].peer_port};
    }
    swarm_set_flag(nemesis, "discovery-srv", DOMAIN);
}

/* Gives the first member and most others an IPv6 address. Those that join later keep IPv4. */
bool trait_ipv6(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    if (!is_open(nemesis, s)) {
        return false;
    }
    for (size_t i = 0; i < s->member_count; i++) {
        struct member_spec *m = &s->members[i];
        if (i == 0 || rng_chance(rng, 750000)) {
            m->host = text_printf(nemesis->journal->mem, "fd00::a:%zx", i + 1);
            m->peer_url =
                text_printf(nemesis->journal->mem, "http://[%s]:%d", m->host, m->peer_port);
            m->client_url =
                text_printf(nemesis->journal->mem, "http://[%s]:%d", m->host, m->client_port);
        }
    }
    return true;
}

void beginning_use_names(struct nemesis *nemesis)
{
    struct scenario *s = nemesis->scenario;
    for (struct member_spec *m = s->members; m < s->members + s->member_count; m++) {
        m->dns_name = text_printf(nemesis->journal->mem, "%s." DOMAIN, m->name);
        m->listen_url = m->peer_url;
        m->peer_url = text_printf(nemesis->journal->mem, "%s://%s:%d",
                                  scenario_scheme(s, TLS_MEMBERS), m->dns_name, m->peer_port);
        *add_record(nemesis, &s->dns) =
            (struct dns_record){.name = m->dns_name, .address = m->host};
    }
}

bool trait_names(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    if (!is_open(nemesis, s)) {
        return false;
    }
    beginning_use_names(nemesis);
    /* The certificates do not name the domain. */
    if (s->tls == TLS_NOWHERE && rng_chance(rng, 500000) &&
        !nemesis->journal->system->needs_tls_srv_records) {
        beginning_list_in_dns(nemesis);
    }
    if (!nemesis_has_rounds(nemesis)) {
        s->nemesis[NEMESIS_MEMBERSHIP].variants |=
            nemesis->journal->given->nemesis[NEMESIS_MEMBERSHIP].variants & 1U << DRAW_MOVE;
    }
    return true;
}

bool trait_discovery(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    if (!is_open(nemesis, s) || swarm_has_flag(s, "discovery-srv")) {
        return false;
    }
    s->discovery = s->listed_count;
    if (rng_chance(rng, 500000)) {
        (void)trait_cold(nemesis, rng, s);
    }
    return true;
}

bool trait_cold(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    (void)rng;
    if (!is_open(nemesis, s) || s->cold) {
        return false;
    }
    s->cold = true;
    nemesis->learners = 0;
    return true;
}

bool trait_older_level(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    if (!is_open(nemesis, s) || swarm_has_flag(s, "max-feature-level")) {
        return false;
    }
    (void)trait_cold(nemesis, rng, s);
    nemesis->older = true;
    return true;
}

/* Restarts the members one after the other, or all but one. A start without the flag of the first
 * one is an upgrade, also that after a random fault. */
static void draw_upgrade(struct nemesis *nemesis, uint64_t members)
{
    struct rng *rng = &nemesis->rng;
    size_t last = SIZE_MAX;
    members &= rng_chance(rng, 200000) ? ~bit(nemesis_pick(nemesis, members)) : members;
    while (members != 0) {
        size_t index;
        size_t member = nemesis_pick(nemesis, members);
        int64_t most_ns = last == SIZE_MAX ? nemesis->scenario->until_ns / 3 : SEC_NS / 2;
        struct step *step = nemesis_step(nemesis, NEMESIS_CRASH, ACTION_STOP, &index);
        nemesis_name(nemesis, &step->action.who, member);
        step->duration = (struct range){.present = true, .low = MS_NS, .high = 100 * MS_NS};
        nemesis_after(nemesis, index, last, rng_range(rng, 0, most_ns / MS_NS) * MS_NS);
        step->trigger.point.kind = last != SIZE_MAX ? POINT_STEP_END : POINT_ABSOLUTE;
        members &= ~bit(member);
        last = index;
    }
}

void beginning_draw(struct nemesis *nemesis)
{
    static struct flag level = {.name = "max-feature-level", .value = "0"};
    const struct scenario *s = nemesis->scenario;
    if (!s->cold || nemesis->journal->given->cold) {
        return;
    }
    int64_t most_ms = ONE_OF(&nemesis->rng, 0, 100, STARTS_MS);
    for (size_t i = 0; i < s->listed_count; i++) {
        size_t index;
        struct step *step = nemesis_step(nemesis, NEMESIS_CRASH, ACTION_START, &index);
        nemesis_name(nemesis, &step->action.who, i);
        step->action.flags = (struct flag_list){&level, nemesis->older};
        nemesis_after(nemesis, index, SIZE_MAX,
                      nemesis_paced(nemesis, rng_range(&nemesis->rng, 0, most_ms) * MS_NS));
    }
}

void beginning_published(struct nemesis *nemesis)
{
    size_t count = nemesis->scenario->listed_count;
    for (size_t i = 0; i < count && nemesis->older; i++) {
        if (!nemesis->journal->members[i].published) {
            return;
        }
    }
    if (nemesis->older) {
        nemesis->older = false;
        draw_upgrade(nemesis, bit(count) - 1);
    }
}

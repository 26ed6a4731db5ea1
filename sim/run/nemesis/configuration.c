/* `configuration: random`: the seed picks settings with which operators run etcd. Each is valid, so
 * the members have to start and pass every check. Whatever the scenario sets itself stays. This
 * file picks the URLs, TLS and the options; settings.c has the flags. */
#include "impl.h"

#include "base/macros.h"
#include "base/text.h"
#include "scenario/command.h"
#include "scenario/tree.h"
#include "target/target.h"

struct rng configuration_stream(const struct nemesis *nemesis, const char *name)
{
    struct journal *journal = nemesis->journal;
    return rng_stream(journal->options.seed,
                      text_printf(journal->mem, "%s %s", nemesis->scenario->name, name), 0);
}

static bool is_picked(const struct nemesis *nemesis, const char *name, uint64_t one_in)
{
    struct rng rng = configuration_stream(nemesis, name);
    return rng_below(&rng, one_in) == 0;
}

/* True if a value in this part of the file has the placeholder ${MEMBER.peer}. */
// NOLINTNEXTLINE(misc-no-recursion): as deep as the tree
static bool has_peer_placeholder(const struct tree *t)
{
    for (size_t i = 0; i < t->count; i++) {
        if (has_peer_placeholder(t->items[i])) {
            return true;
        }
    }
    return t->kind == TREE_SCALAR && strstr(t->text, "${") != NULL &&
           strstr(t->text, ".peer}") != NULL;
}

/* True if a start or a command has a flag that takes peer URLs. */
static bool has_peer_flag(const struct scenario *s)
{
    static const char *const names[] = {"peer-urls", "listen-peer-urls",
                                        "initial-advertise-peer-urls"};
    for (size_t i = 0; i < s->step_count; i++) {
        const struct action *a = &s->steps[i].action;
        for (size_t k = 0; k < COUNT(names); k++) {
            if (flags_have(&a->flags, names[k]) || *ctl_action_value(&a->ctl, names[k]) != '\0') {
                return true;
            }
        }
    }
    return false;
}

/* True if nothing in the scenario depends on the peer URL of a member. */
static bool has_free_peer_urls(const struct scenario *s)
{
    bool is_free = s->tls == TLS_NOWHERE && s->dns.count == 0 && s->discovery == 0 &&
                   !s->data.given && s->nemesis[NEMESIS_MEMBERSHIP].mean_ns == 0 &&
                   !has_peer_placeholder(s->root) && !has_peer_flag(s);
    for (size_t i = 0; i < s->member_count; i++) {
        is_free = is_free && s->members[i].dns_name == NULL;
    }
    return is_free && !s->swarm;
}

static void pick_peer_urls(struct nemesis *nemesis)
{
    struct scenario *s = nemesis->scenario;
    if (is_picked(nemesis, "peer-tls", 8)) {
        scenario_set_tls(s, TLS_MEMBERS, nemesis->mem);
        s->configuration.options |= is_picked(nemesis, "auto", 2) ? 1U << OPTION_PEER_AUTO_TLS : 0;
    }
    if (!is_picked(nemesis, "host-names", 5)) {
        return;
    }
    beginning_use_names(nemesis);
    /* etcd 3.4.23 exits unless the domain also has records for TLS. */
    if (s->tls == TLS_NOWHERE && target_api_minor(nemesis->journal->options.target) >= 5 &&
        is_picked(nemesis, "srv-records", 2)) {
        beginning_list_in_dns(nemesis);
    }
}

static bool is_possible(const struct nemesis *nemesis, enum configuration_option option)
{
    const struct scenario *s = nemesis->scenario;
    bool has_file = configuration_has(&s->configuration, OPTION_CONFIG_FILE);
    switch (option) {
    /* The file has no key for the timeouts, and not in every version for the checks of peers. */
    case OPTION_CONFIG_FILE:
        return !swarm_has_flag(s, "raft-read-timeout") &&
               !swarm_has_flag(s, "peer-cert-allowed-hostname") &&
               !swarm_has_flag(s, "peer-skip-client-san-verification");
    case OPTION_ENVIRONMENT: return !has_file;
    /* etcd's verification looks for the WAL in the data directory. */
    case OPTION_VERIFY: return !swarm_has_flag(s, "wal-dir");
    /* etcd removes repetitions from a flag, but not from a key of the file. */
    case OPTION_REPEATED_URLS: return !has_file && !nemesis_avoids(nemesis, AVOID_REPEATED_URLS);
    case OPTION_UNIX_SOCKET: return !nemesis_avoids(nemesis, AVOID_UNIX_SOCKET);
    default: return true;
    }
}

static void pick_options(struct nemesis *nemesis)
{
    static const uint64_t one_in[] = {
        [OPTION_CONFIG_FILE] = 5,  [OPTION_ENVIRONMENT] = 5,    [OPTION_VERIFY] = 2,
        [OPTION_SEVERAL_URLS] = 6, [OPTION_REPEATED_URLS] = 12, [OPTION_UNIX_SOCKET] = 12};
    struct configuration *c = &nemesis->scenario->configuration;
    for (enum configuration_option option = 0; option < COUNT(one_in); option++) {
        if (is_possible(nemesis, option) &&
            is_picked(nemesis, configuration_options[option], one_in[option])) {
            c->options |= 1U << option;
        }
    }
}

void configuration_draw_tls(struct nemesis *nemesis)
{
    struct scenario *s = nemesis->scenario;
    if (scenario_is_consensus_swarm(s) && s->tls == TLS_NOWHERE &&
        journal_can(nemesis->journal, DECRYPTS_TLS) && is_picked(nemesis, "peer-tls", 8)) {
        scenario_set_tls(s, TLS_MEMBERS, nemesis->mem);
    }
}

void configuration_draw(struct nemesis *nemesis)
{
    struct scenario *s = nemesis->scenario;
    struct journal *journal = nemesis->journal;
    struct buf text = {.mem = nemesis->mem};
    size_t given = s->flags.count;
    if (!s->configuration.is_random || !journal->system->has_random_options ||
        !journal_can(journal, HAS_VIRTUAL_TIME)) {
        return;
    }
    if (has_free_peer_urls(s)) {
        pick_peer_urls(nemesis);
    }
    settings_draw(nemesis);
    pick_options(nemesis);
    /* etcd 3.4 has this default only for the flag, and does not start from a file without it. */
    if (configuration_has(&s->configuration, OPTION_CONFIG_FILE) &&
        swarm_has_flag(s, "auto-compaction-retention")) {
        swarm_set_flag(nemesis, "auto-compaction-mode", "periodic");
    }
    buf_add_str(&text, journal->drawn.flags != NULL ? journal->drawn.flags : "");
    for (size_t i = given; i < s->flags.count; i++) {
        buf_printf(&text, "%s--%s=%s", text.len > 0 ? " " : "", s->flags.items[i].name,
                   s->flags.items[i].value);
    }
    if (s->configuration.options != 0) {
        buf_add_str(&text, text.len > 0 ? " [" : "[");
        configuration_write(&s->configuration, &text);
        buf_add_str(&text, "]");
    }
    journal->drawn.flags = buf_cstr(&text);
}

/* Writes a scenario as a file: all keys except `timeline`, which write_step.c writes. */
#include "write.h"

#include "base/duration.h"
#include "base/fmt.h"
#include "base/text.h"
#include "rules/triggers.h"
#include "scenario/cases.h"
#include "scenario/runbook_effect.h"

void write_duration(struct buf *out, int64_t ns)
{
    char text[48];
    if (ns > 0 && ns < MS_NS && ns % US_NS == 0) {
        buf_printf(out, "%lldus", (long long)(ns / US_NS));
        return;
    }
    duration_format(text, sizeof(text), ns);
    buf_add_str(out, text);
}

void write_range(struct buf *out, int64_t low_ns, int64_t high_ns)
{
    write_duration(out, low_ns);
    if (high_ns != low_ns) {
        buf_add_str(out, "..");
        write_duration(out, high_ns);
    }
}

/* True if the text means the same in YAML without quotes. */
static bool is_plain(const char *text)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./%+<>=() -";
    size_t len = strlen(text);
    return len > 0 && strspn(text, letters) == len && strcmp(text, "null") != 0 &&
           strchr(" -<>=%+.", text[0]) == NULL && text[len - 1] != ' ';
}

/* True for the characters of three bytes that YAML forbids or takes for the end of a line, and
 * for those of pasted_report_invisible. */
static bool is_special(const uint8_t *p)
{
    static const char *const specials[] = {"\u200B", "\u2028",       "\u2029",      "\u202F",
                                           "\uFEFF", "\xEF\xBF\xBE", "\xEF\xBF\xBF"};
    for (size_t i = 0; i < sizeof(specials) / sizeof(specials[0]) && p[0] >= 0xE2; i++) {
        if (strncmp((const char *)p, specials[i], 3) == 0) {
            return true;
        }
    }
    return false;
}

void write_text(struct buf *out, const char *text)
{
    if (is_plain(text)) {
        buf_add_str(out, text);
        return;
    }
    buf_add_u8(out, '"');
    for (const char *c = text; *c != '\0'; c++) {
        const uint8_t *p = (const uint8_t *)c;
        if (p[0] == 0xC2 && p[1] >= 0x80 && p[1] <= 0xA0) {
            buf_printf(out, "\\x%02x", p[1]);
            c++;
        } else if (is_special(p)) {
            buf_printf(out, "\\u%04x", (p[0] & 0xF) << 12 | (p[1] & 0x3F) << 6 | (p[2] & 0x3F));
            c += 2;
        } else if (*c == '"' || *c == '\\') {
            buf_printf(out, "\\%c", *c);
        } else if (p[0] < ' ' || p[0] == 0x7F) {
            buf_printf(out, "\\x%02x", (unsigned)*c);
        } else {
            buf_add_u8(out, (uint8_t)*c);
        }
    }
    buf_add_u8(out, '"');
}

void write_tree(struct buf *out, const struct tree *t)
{
    bool map = t->kind == TREE_MAP;
    if (t->kind == TREE_SCALAR) {
        write_text(out, t->text);
    }
    if (t->kind != TREE_MAP && t->kind != TREE_LIST) {
        return;
    }
    buf_add_u8(out, map ? '{' : '[');
    for (size_t i = 0; i < t->count; i++) {
        buf_add_str(out, text_comma(i));
        if (map) {
            write_text(out, t->keys[i]->text);
            buf_add_str(out, ": ");
        }
        write_tree(out, t->items[i]);
    }
    buf_add_u8(out, map ? '}' : ']');
}

void write_flags(struct buf *out, const struct flag_list *flags)
{
    buf_add_str(out, "flags: {");
    for (size_t i = 0; i < flags->count; i++) {
        buf_printf(out, "%s%s: ", text_comma(i), flags->items[i].name);
        write_text(out, flags->items[i].value);
    }
    buf_add_u8(out, '}');
}

static void add_record(const struct dns_record *record, struct buf *out)
{
    write_text(out, record->name != NULL ? record->name : "delay");
    buf_add_str(out, ": ");
    if (record->name == NULL) {
        write_duration(out, record->delay_ns);
    } else if (record->servers != NULL) {
        buf_add_u8(out, '[');
        for (size_t i = 0; i < record->server_count; i++) {
            buf_printf(out, "%s\"%s:%d\"", text_comma(i), record->servers[i].host,
                       (int)record->servers[i].port);
        }
        buf_add_u8(out, ']');
    } else {
        buf_add_str(out, record->address != NULL ? record->address : "none");
    }
}

void write_dns(const struct dns_list *dns, struct buf *out)
{
    buf_add_str(out, "dns: {");
    for (size_t i = 0; i < dns->count; i++) {
        buf_add_str(out, text_comma(i));
        add_record(&dns->items[i], out);
    }
    buf_add_u8(out, '}');
}

/* True if the name alone is enough to write the member: everything else is what the parser gives to
 * the member with this index. */
static bool is_usual(const struct member_spec *m, size_t place)
{
    char host[32];
    fmt(host, sizeof(host), "10.0.0.%d", (int)place + 1);
    return strcmp(m->host, host) == 0 && m->peer_port == SCENARIO_PEER_PORT &&
           m->client_port == SCENARIO_CLIENT_PORT && m->flags.count == 0 && m->dns_name == NULL &&
           !(m->learner && !m->listed);
}

/* Writes the members with the indexes [from, to): as a list if their names are enough, otherwise as
 * a map with addresses and flags. */
static void add_members(const struct scenario *s, const char *key, size_t from, size_t to,
                        struct buf *out)
{
    bool usual = true;
    for (size_t i = from; i < to; i++) {
        usual = usual && is_usual(&s->members[i], i);
    }
    if (from == to && strcmp(key, "members") != 0) {
        return;
    }
    buf_printf(out, "%s: %c", key, usual ? '[' : '{');
    for (size_t i = from; i < to; i++) {
        const struct member_spec *m = &s->members[i];
        buf_printf(out, "%s%s", text_comma(i - from), m->name);
        if (!usual) {
            const char *open = host_is_ipv6(m->host) ? "[" : "";
            const char *close = host_is_ipv6(m->host) ? "]" : "";
            buf_printf(out, ": {peer: \"%s%s%s:%d\", client: \"%s%s%s:%d\"", open, m->host, close,
                       (int)m->peer_port, open, m->host, close, (int)m->client_port);
            if (m->dns_name != NULL) {
                buf_add_str(out, ", name: ");
                write_text(out, m->dns_name);
            }
            buf_add_str(out, m->learner && !m->listed ? ", learner: true" : "");
            if (m->flags.count > 0) {
                buf_add_str(out, ", ");
                write_flags(out, &m->flags);
            }
            buf_add_u8(out, '}');
        }
    }
    buf_printf(out, "%c\n", usual ? ']' : '}');
}

/* True if a step forces a cluster or starts a restored member, and `nemesis` may have drawn it. */
static bool has_drawn_recovery(const struct scenario *s)
{
    bool found = false;
    for (size_t i = 0; i < s->step_count; i++) {
        const struct action *a = &s->steps[i].action;
        found = found || a->dir == DIR_HOST;
        for (size_t k = 0; k < a->flags.count; k++) {
            found = found || strcmp(a->flags.items[k].name, "force-new-cluster") == 0;
        }
    }
    return found && s->nemesis[NEMESIS_RECOVERY].variants != 0;
}

static void add_origin(const struct scenario *s, struct buf *out)
{
    const struct origin *from = &s->from;
    const char *const names[] = {"scenario", "build", "fails"};
    const char *const values[] = {from->scenario, from->build, from->fails};
    buf_printf(out, "from: {seed: %llu", (unsigned long long)from->seed);
    for (size_t i = 0; i < 3; i++) {
        if (values[i] != NULL) {
            buf_printf(out, ", %s: ", names[i]);
            write_text(out, values[i]);
        }
    }
    for (size_t i = 0; i < from->copied_flags.count; i++) {
        buf_add_str(out, i == 0 ? ", copied-flags: [" : ", ");
        write_text(out, from->copied_flags.items[i]);
    }
    buf_add_str(out, from->copied_flags.count > 0 ? "]" : "");
    if (s->known_delay_ns > 0) {
        buf_add_str(out, ", delay: ");
        write_duration(out, s->known_delay_ns);
    }
    bool any = false;
    for (size_t i = 0; i < s->member_count; i++) {
        if (s->members[i].stayed_learner) {
            buf_printf(out, "%s%s", any ? ", " : ", learners: [", s->members[i].name);
            any = true;
        }
    }
    buf_add_str(out, any ? "]" : "");
    buf_add_str(out, has_drawn_recovery(s) ? ", recoveries: true}\n" : "}\n");
}

/* Writes the interval of a kind of probe request; nothing if the probe sends no such requests. */
static void add_probe(struct buf *out, const char *name, int64_t interval_ns, bool *any)
{
    if (interval_ns > 0) {
        buf_printf(out, "%s%s: ", *any ? ", " : "probe: {", name);
        write_duration(out, interval_ns);
        *any = true;
    }
}

static void add_settings(const struct scenario *s, struct buf *out)
{
    bool probes = false;
    bool times = s->latency_max_ns != 0 || s->sync_max_ns != 0;
    bool backoff = s->tcp_backoff_given || !s->tcp_backoff;
    if (times || backoff || s->file_system != FILE_SYSTEM_BY_SEED) {
        buf_add_str(out, "machines: {");
        if (s->file_system != FILE_SYSTEM_BY_SEED) {
            buf_printf(out, "file-system: %s%s", s->file_system == FILE_SYSTEM_XFS ? "xfs" : "ext4",
                       times || backoff ? ", " : "");
        }
        if (backoff) {
            buf_printf(out, "tcp-backoff: %s%s", s->tcp_backoff ? "true" : "false",
                       times ? ", " : "");
        }
        if (s->latency_max_ns != 0) {
            buf_add_str(out, "latency: ");
            write_duration(out, s->latency_max_ns);
        }
        if (s->sync_max_ns != 0) {
            buf_add_str(out, s->latency_max_ns != 0 ? ", sync: " : "sync: ");
            if (s->sync_min_ns != 0 && s->sync_min_ns <= s->sync_max_ns) {
                write_duration(out, s->sync_min_ns);
                buf_add_str(out, "..");
            }
            write_duration(out, s->sync_max_ns);
        }
        buf_add_str(out, "}\n");
    }
    if (s->data.given) {
        buf_add_str(out, "data: ");
        write_tree(out, tree_get(s->root, "data"));
        buf_add_u8(out, '\n');
    }
    if (s->tls != TLS_NOWHERE) {
        const struct tree *written = tree_get(s->root, "tls");
        const char *scope = written != NULL ? written->text : "members";
        const bool is_for_all = s->tls == TLS_ALL || s->has_tls_port;
        buf_printf(out, "tls: %s\n", is_for_all && !s->is_client_tls_optional ? "true" : scope);
    }
    if (s->configuration.options != 0) {
        buf_add_str(out, "configuration: [");
        configuration_write(&s->configuration, out);
        buf_add_str(out, "]\n");
    }
    if (s->flags.count > 0) {
        write_flags(out, &s->flags);
        buf_add_u8(out, '\n');
    }
    for (size_t i = 0; i < s->optional_flags.count; i++) {
        buf_add_str(out, i == 0 ? "optional-flags: [" : ", ");
        write_text(out, s->optional_flags.items[i]);
    }
    buf_add_str(out, s->optional_flags.count > 0 ? "]\n" : "");
    if (s->dns.count > 0) {
        write_dns(&s->dns, out);
        buf_add_u8(out, '\n');
    }
    if (s->pod_domain != NULL) {
        buf_printf(out, "pods: {domain: %s%s}\n", s->pod_domain,
                   s->pods_start_slowly ? ", slow-start: true" : "");
    }
    if (s->app_count > 0) {
        buf_add_str(out, "apps: ");
        write_tree(out, tree_get(s->root, "apps"));
        buf_add_u8(out, '\n');
    }
    if (s->leader_given) {
        buf_printf(out, "leader: %s\n", s->members[s->leader].name);
    }
    if (s->discovery > 0) {
        buf_printf(out, "discovery: %llu\n", (unsigned long long)s->discovery);
    }
    buf_add_str(out, s->cold ? "boot: cold\n" : "");
    buf_add_str(out, s->boots_quickly ? "boot: quick\n" : "");
    buf_add_str(out, s->collects_rarely ? "gc: rare\n" : "");
    buf_add_str(out, s->unbounded ? "budget: none\n" : "");
    add_probe(out, "put", s->probe.put_ns, &probes);
    add_probe(out, "get", s->probe.get_ns, &probes);
    add_probe(out, "get-serializable", s->probe.serializable_ns, &probes);
    add_probe(out, "metrics", s->probe.metrics_ns, &probes);
    buf_add_str(out, probes ? "}\n" : "");
}

static void add_requests(const struct load_spec *load, struct buf *out)
{
    buf_add_str(out, load->request_count > 0 ? "    requests:\n" : "    requests: []\n");
    for (size_t i = 0; i < load->request_count; i++) {
        const struct load_request *r = &load->requests[i];
        buf_add_str(out, "      - {at: ");
        write_duration(out, r->at_ns);
        if (load->clients > 1) {
            buf_printf(out, ", client: %zu", r->client);
        }
        buf_printf(out, ", %s: ", workloads[r->op].name);
        if (r->key > 0) {
            buf_printf(out, "%llu", (unsigned long long)r->key);
        }
        if (r->bytes > 0) {
            buf_printf(out, ", bytes: %llu", (unsigned long long)r->bytes);
        }
        buf_add_str(out, "}\n");
    }
}

/* Writes the settings from which the clients of a group draw their requests. */
static void add_draws(const struct load_spec *load, struct buf *out)
{
    const char *separator = "";
    buf_add_str(out, "    mix: {");
    for (size_t op = 0; op < LOAD_OPS; op++) {
        if (load->mix[op] > 0) {
            buf_printf(out, "%s%s: %u", separator, workloads[op].name, load->mix[op]);
            separator = ", ";
        }
    }
    buf_add_str(out, "}\n");
    if (load->value_max > 0) {
        buf_printf(out, "    values: %lluB..%lluB\n", (unsigned long long)load->value_min,
                   (unsigned long long)load->value_max);
    }
    if (load->rate > 0) {
        buf_printf(out, "    rate: %llu/", (unsigned long long)load->rate);
        if (load->rate_ns == SEC_NS) {
            buf_add_str(out, "s");
        } else {
            write_duration(out, load->rate_ns);
        }
        buf_add_str(out, load->open ? " open\n" : "\n");
    }
}

/* Writes a duration of a group of clients; nothing if it is 0. */
static void add_time(struct buf *out, const char *key, int64_t ns)
{
    if (ns > 0) {
        buf_printf(out, "    %s: ", key);
        write_duration(out, ns);
        buf_add_u8(out, '\n');
    }
}

static void add_load(const struct scenario *s, const struct load_spec *load, struct buf *out)
{
    buf_printf(out, "  - name: %s\n    clients: %zu\n", load->name, load->clients);
    if (load->hold != HOLD_NOTHING) {
        buf_printf(out, "    hold: %s\n", scenario_holds[load->hold]);
        add_time(out, "ttl", load->ttl_ns);
        add_time(out, "renew", load->renew_ns);
        if (load->renew_by != RENEW_BY_CALL) {
            buf_printf(out, "    renew-by: %s\n", scenario_renewals[load->renew_by]);
        }
        buf_add_str(out, load->needs_leader ? "    require-leader: true\n" : "");
    } else {
        buf_printf(out, "    keys: {count: %llu", (unsigned long long)load->keys);
        if (load->zipf_tenths > 0 && !load->recorded) {
            buf_printf(out, ", skew: zipf %u.%u", load->zipf_tenths / 10, load->zipf_tenths % 10);
        }
        buf_add_str(out, "}\n");
    }
    if (load->endpoints.count > 0) {
        buf_add_str(out, "    endpoints: ");
        write_whos(s, &load->endpoints, out);
        buf_add_u8(out, '\n');
    }
    if (load->site_given) {
        buf_printf(out, "    site: %s\n", s->sites[load->site].name);
    }
    add_time(out, "timeout", load->timeout_ns);
    if (load->retries > 0) {
        buf_printf(out, "    retries: {times: %llu, pause: ", (unsigned long long)load->retries);
        write_duration(out, load->retry_pause_ns);
        buf_add_str(out, "}\n");
    }
    buf_add_str(out, load->fresh ? "    session: fresh\n" : "");
    if (load->user != NULL) {
        buf_add_str(out, "    user: ");
        write_text(out, load->user);
        buf_add_u8(out, '\n');
    }
    if (load->balancer != NULL) {
        buf_printf(out, "    balancer: %s\n", load->balancer);
    }
    if (load->hold != HOLD_NOTHING) {
        return;
    }
    if (load->recorded) {
        add_requests(load, out);
    } else {
        add_draws(load, out);
        add_time(out, "from", load->from_ns);
        add_time(out, "until", load->until_ns);
    }
}

static bool is_in_round(const struct scenario *s, const struct point *point)
{
    return point->kind != POINT_ABSOLUTE && s->steps[point->step].round != 0;
}

static bool is_left_out(const int64_t *fired_ns, const struct point *point)
{
    return point->kind != POINT_ABSOLUTE && fired_ns != NULL && fired_ns[point->step] == INT64_MIN;
}

static void add_expect_of_round(const struct scenario *s, const struct tree *t,
                                const struct interval_expect *e, struct buf *out)
{
    struct buf during = {.mem = out->mem};
    write_point(s, &e->from, &during);
    buf_add_str(&during, " .. ");
    write_point(s, &e->to, &during);
    buf_add_str(out, "  - {during: ");
    write_text(out, buf_cstr(&during));
    for (size_t i = 0; i < t->count; i++) {
        if (strcmp(t->keys[i]->text, "during") != 0) {
            buf_printf(out, ", %s: ", t->keys[i]->text);
            write_tree(out, t->items[i]);
        }
    }
    buf_add_str(out, "}\n");
    buf_fini(&during);
}

/* Writes an expectation as it stands in the file. The written file has no rounds, so one that names
 * a step of `repeat` is written for each round. */
static void add_expect(const struct scenario *s, const int64_t *fired_ns, const struct tree *t,
                       struct buf *out)
{
    bool has_rounds = false;
    for (size_t i = 0; i < s->interval_count; i++) {
        const struct interval_expect *e = &s->intervals[i];
        if (e->at.line != t->at.line || e->at.column != t->at.column ||
            (!is_in_round(s, &e->from) && !is_in_round(s, &e->to))) {
            continue;
        }
        has_rounds = true;
        if (!is_left_out(fired_ns, &e->from) && !is_left_out(fired_ns, &e->to)) {
            add_expect_of_round(s, t, e, out);
        }
    }
    if (!has_rounds) {
        buf_add_str(out, "  - ");
        write_tree(out, t);
        buf_add_u8(out, '\n');
    }
}

static void add_expects(const struct scenario *s, const int64_t *fired_ns, struct buf *out)
{
    struct buf items = {.mem = out->mem};
    for (size_t i = 0; i < s->expect_count; i++) {
        add_expect(s, fired_ns, s->expects[i], &items);
    }
    buf_add_str(out, items.len > 0 ? "expect:\n" : "");
    buf_add_slice(out, buf_slice(&items));
    buf_fini(&items);
}

static void write_hosts_list(const char *key, const struct text_list *list, struct buf *out)
{
    if (list->count == 0) {
        return;
    }
    buf_printf(out, ", %s: [", key);
    for (size_t i = 0; i < list->count; i++) {
        buf_printf(out, "%s\"%s\"", text_comma(i), list->items[i]);
    }
    buf_add_u8(out, ']');
}

static void write_hosts(const struct hosts_spec *hosts, struct buf *out)
{
    const char *const texts[][2] = {{"data-dir", hosts->data_dir},
                                    {"env-file", hosts->env_file},
                                    {"etcd-config", hosts->etcd_config},
                                    {"unit", hosts->unit},
                                    {"user", hosts->user},
                                    {"bin-dir", hosts->bin_dir}};
    if (!hosts->given) {
        return;
    }
    buf_printf(out, "hosts: {provisioned: %s", hosts->provisioned ? "true" : "false");
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        if (texts[i][1] != NULL) {
            buf_printf(out, ", %s: \"%s\"", texts[i][0], texts[i][1]);
        }
    }
    buf_add_str(out, hosts->is_unconfigured ? ", unconfigured: true" : "");
    write_hosts_list("other-units", &hosts->other_units, out);
    write_hosts_list("ca-file", &hosts->ca_files, out);
    write_hosts_list("cert-file", &hosts->cert_files, out);
    write_hosts_list("key-file", &hosts->key_files, out);
    write_hosts_list("ca-key-file", &hosts->ca_key_files, out);
    if (hosts->cert_days > 0) {
        buf_printf(out, ", cert-days: %llu", (unsigned long long)hosts->cert_days);
    }
    buf_add_str(out, hosts->plaintext_loopback ? ", plaintext-loopback: true}\n" : "}\n");
}

static void write_runbook(const struct scenario *s, struct buf *out)
{
    struct buf keys = {.mem = out->mem};
    if (s->runbook_effect.count > 0) {
        buf_add_str(&keys, ", effect: ");
        runbook_effect_write(s->runbook_effect, &keys);
    }
    if (s->runbook_voters != 0) {
        buf_printf(&keys, ", voters: %llu", (unsigned long long)s->runbook_voters);
    }
    buf_add_str(&keys, s->runbook_backup ? ", backup: true" : "");
    buf_add_str(&keys, s->runbook_may_decline ? ", may-decline: true" : "");
    buf_add_str(&keys, s->puts_first_keys ? ", first-keys: true" : "");
    buf_add_str(&keys, s->splits_logins ? ", split-logins: true" : "");
    if (keys.len > 0) {
        buf_printf(out, "runbook: {%s}\n", buf_cstr(&keys) + strlen(", "));
    } else if (s->runbook) {
        buf_add_str(out, "runbook: true\n");
    }
    buf_fini(&keys);
}

static void write_before_steps(const struct scenario *s, struct buf *out)
{
    size_t placed = s->listed_count;
    buf_printf(out, "version: %d\nscenario: %s\n", SCENARIO_VERSION, s->name);
    if (s->on.name != NULL) {
        buf_printf(out, "on: %s\n", s->on.name);
    }
    if (*s->about != '\0') {
        buf_add_str(out, "about: ");
        write_text(out, s->about);
        buf_add_u8(out, '\n');
    }
    if (s->from.given) {
        add_origin(s, out);
    }
    write_needs(&s->needs, out);
    while (placed < s->member_count && s->members[placed].startable) {
        placed++;
    }
    add_members(s, "members", 0, s->listed_count, out);
    add_members(s, "spares", s->listed_count, placed, out);
    write_sites(s, placed, out);
    add_settings(s, out);
    buf_add_str(out, s->load_count > 0 ? "load:\n" : "");
    for (size_t i = 0; i < s->load_count; i++) {
        add_load(s, &s->loads[i], out);
    }
}

static void write_after_steps(const struct scenario *s, const int64_t *fired_ns, struct buf *out)
{
    if (s->until_given) {
        buf_add_str(out, "until: ");
        write_duration(out, s->until_ns);
        buf_add_u8(out, '\n');
    }
    if (s->checkpoint.seeds != 0 && s->checkpoint.at_ns < s->until_ns) {
        buf_add_str(out, "checkpoint: {at: ");
        write_duration(out, s->checkpoint.at_ns);
        buf_printf(out, ", seeds: %llu}\n", (unsigned long long)s->checkpoint.seeds);
    }
    buf_add_str(out, s->control ? "control: true\n" : "");
    write_runbook(s, out);
    write_hosts(&s->hosts, out);
    buf_add_str(out, s->localhost ? "localhost: true\n" : "");
    buf_add_str(out, s->grades_applications ? "outcome: applications\n" : "");
    buf_add_str(out, s->warns_of_known_stalls ? "known-stalls: warn\n" : "");
    if (!s->settle) {
        buf_add_str(out, "settle: none\n");
    } else if (s->settle_ns != SCENARIO_SETTLE_NS) {
        buf_add_str(out, "settle: ");
        write_duration(out, s->settle_ns);
        buf_add_u8(out, '\n');
    }
    if (s->audit != AUDIT_STATE) {
        const char *full = s->audits_one_voter ? "one-voter" : "full";
        buf_printf(out, "audit: %s\n", s->audit == AUDIT_FULL ? full : "none");
    }
    if (s->avoided != 0) {
        buf_add_str(out, "avoid: [");
        bug_triggers_write(s->avoided, out);
        buf_add_str(out, "]\n");
    }
    add_expects(s, fired_ns, out);
}

void scenario_write(const struct scenario *s, const int64_t *fired_ns, struct buf *out)
{
    write_before_steps(s, out);
    write_steps(s, fired_ns, out);
    write_after_steps(s, fired_ns, out);
    write_reaches(s, fired_ns, NULL, out);
}

void scenario_write_extended(const struct scenario *s, struct slice steps, const char *plain_case,
                             struct buf *out)
{
    write_before_steps(s, out);
    write_after_steps(s, NULL, out);
    write_reaches(s, NULL, plain_case, out);
    write_steps(s, NULL, out);
    buf_add_str(out, s->step_count == 0 && steps.len > 0 ? "timeline:\n" : "");
    buf_add_slice(out, steps);
}

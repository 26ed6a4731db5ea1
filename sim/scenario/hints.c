/* The right forms of keys that people guess, or know from other tools. */
#include "parser.h"

#include "server/flags.h"

static const struct {
    enum map_kind map;
    const char *words; /* each between blanks */
    const char *form;
} hints[] = {
    {MAP_SCENARIO, " clients workload ", "load: {clients: 3, rate: 20/s}"},
    {MAP_SCENARIO, " nodes servers ", "members: 3"},
    {MAP_SCENARIO, " steps faults events ", "timeline: [{at: 5s, crash: leader}]"},
    {MAP_SCENARIO, " duration ", "until: 60s"},
    {MAP_SCENARIO, " latency rtt regions zones ",
     "sites: {east: [n1, n2], west: [n3]} and round-trip: {east <-> west: 80ms}"},
    {MAP_SCENARIO, " app application applications ", "apps: {worker: {instances: 3}}"},
    {MAP_APPLICATION, " command cmd run exec program args image ",
     "it on the command line, --app NAME=COMMAND: a scenario never names a binary"},
    {MAP_APPLICATION, " replicas count ", "instances: 3"},
    {MAP_APPLICATION, " site sites ",
     "sites: {east: [n1, worker.1], west: [n2, worker.2]}, at the top of the file"},
    {MAP_MEMBER, " site zone region ",
     "sites: {east: [n1, n2], west: [n3]}, at the top of the file"},
    {MAP_STEP, " kill ", "crash: leader"},
    {MAP_STEP, " reboot ", "restart: {member: n1, by: power-off, down: 30s}"},
    {MAP_STEP, " isolate disconnect ", "partition: {isolate: leader}"},
    {MAP_STEP, " duration until ", "for: 5s"},
    {MAP_STEP, " wait sleep ", "after: 5s"},
    {MAP_STEP, " name label ", "as: LABEL"},
    {MAP_STEP, " resume ", "{pause: n1, for: 5s}"},
    {MAP_STEP, " latency jitter ", "{link: n1 <-> n2, delay: 80ms..120ms}"},
    {MAP_STEP, " firewall iptables block ", "{link: clients -> n1, port: 2379}"},
    {MAP_STEP, " mtu ", "{link: members <-> members, larger-than: 1400B}"},
    {MAP_STEP, " bandwidth ", "{link: n1 <-> n2, rate: 4Mbit/s}"},
    {MAP_STEP, " slow-disk ", "disk: {member: n1, slow: 100ms}"},
    {MAP_STEP, " etcdctl quoratectl put get ", "ctl: put color blue"},
    {MAP_STEP, " add add-member ", "ctl: \"member add n4 --peer-urls=${n4.peer}\", then start: n4"},
    {MAP_STEP, " remove remove-member ", "ctl: \"member remove ${n3.id}\""},
    {MAP_STEP, " promote ", "ctl: \"member promote ${n4.id}\""},
    {MAP_STEP, " move-leader ", "transfer: n2"},
    {MAP_DISK, " latency delay fsync ", "slow: 100ms"},
    {MAP_LOAD, " retry ", "retries: 3"},
    {MAP_LOAD, " lease lock election ", "{hold: lease, ttl: 10s}, or with lock or leadership"},
    {MAP_MIX, " read reads write writes ", "{get: 9, put: 1}"},
    {MAP_EXPECTATION, " availability ", "served: \">= 99.9%\""},
    {MAP_EXPECTATION, " downtime outage ", "longest-write-outage: \"<= 5s\""},
    {MAP_EXPECTATION, " p50 p99 ", "latency: {p99: \"<= 100ms\"}"},
};

/* The actions whose value can be a map, and the keys of that map beside `member`. */
static const struct {
    const char *action;
    const char *words;
} options[] = {
    {"restart", " by down flags "},
    {"rolling-restart", " by down flags "},
    {"start", " dir data address peer flags "},
    {"crash", " call probe sync file "},
    {"clock", " offset drift jump forward "},
    {"cpu", " slow "},
    {"disk", " slow stall short-reads flip stale misdirect rot lie tear drop trash names full "
             "copy-on-write fail clone wipe "},
};

static const char *value_shown(const struct tree *t)
{
    return t->kind == TREE_SCALAR ? t->text : t->kind == TREE_LIST ? "[...]" : "{...}";
}

/* Returns the right form for an option of an action that stands beside it, or for a key of the step
 * that stands inside of its action. `word` is the key between blanks. */
static const char *place_hint(struct parser *p, struct map_role map, const struct tree *t,
                              size_t index, const char *word)
{
    const char *key = t->keys[index]->text;
    const char *value = value_shown(t->items[index]);
    struct buf text = {.mem = p->mem};
    for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
        const char *action = options[i].action;
        const struct tree *who = map.kind == MAP_STEP ? tree_get(t, action) : NULL;
        bool inside = map.action != NULL && strcmp(map.action, action) == 0;
        if (who != NULL && strstr(options[i].words, word) != NULL) {
            who = tree_get(who, "member") != NULL ? tree_get(who, "member") : who;
            buf_printf(&text, "%s: {member: %s, %s: %s}", action, value_shown(who), key, value);
        } else if (inside && strcmp(key, "for") == 0 && strstr(action, "restart") != NULL) {
            buf_printf(&text, "down: %s", value);
        } else if (inside && strstr(" at after when every as for expect if ", word) != NULL) {
            buf_printf(&text, "it beside the action: {%s: {...}, %s: %s}", action, key, value);
        }
    }
    if (text.len == 0 && map.kind == MAP_STEP && strcmp(key, "down") == 0) {
        buf_printf(&text, "for: %s", value);
    }
    return text.len > 0 ? buf_cstr(&text) : NULL;
}

const char *key_hint(struct parser *p, struct map_role map, const struct tree *t, size_t index)
{
    const char *key = t->keys[index]->text;
    struct buf text = {.mem = p->mem};
    buf_printf(&text, " %s ", key);
    const char *placed = place_hint(p, map, t, index, buf_cstr(&text));
    if (placed != NULL) {
        return placed;
    }
    for (size_t i = 0; i < sizeof(hints) / sizeof(hints[0]); i++) {
        if (hints[i].map == map.kind && strstr(hints[i].words, buf_cstr(&text)) != NULL) {
            return hints[i].form;
        }
    }
    bool has_flags = map.kind == MAP_SCENARIO || map.kind == MAP_MEMBER;
    for (size_t i = 0; has_flags && server_flag_name(i) != NULL; i++) {
        if (strcmp(server_flag_name(i), key) == 0) {
            buf_clear(&text);
            buf_printf(&text, "flags: {%s: VALUE}", key);
            return buf_cstr(&text);
        }
    }
    return NULL;
}

/* The flags of quorated, and how their values are read. */
#include "auth/password.h"
#include "base/assert.h"
#include "base/duration.h"
#include "config_parse.h"
#include "state/entry.h"
#include "storage/storage.h"

/* Maximum of --max-append-entries and --max-turn-keys. More entries do not fit into a record
 * between members, and more keys would make a turn too long. */
#define AT_ONCE_MAX 65536

#define AT(field)   offsetof(struct server_config, field)

const struct flag config_flags[] = {
    {"config-file", FLAG_STRING, AT(file), "",
     "YAML file with flags as keys. All other flags and variables are then ignored."},
    {"name", FLAG_STRING, AT(name), "default", "Human-readable name of this member."},
    {"data-dir", FLAG_STRING, AT(data_dir), NULL, "Data directory; ${name}.etcd if not given."},
    {"wal-dir", FLAG_STRING, AT(wal_dir), "",
     "Directory of the log, for example on a disk of its own; default: in the data directory."},
    {"listen-peer-urls", FLAG_URLS, AT(listen_peer), "http://localhost:2380",
     "URLs to listen on for other members."},
    {"listen-client-urls", FLAG_URLS, AT(listen_client), "http://localhost:2379",
     "URLs to listen on for clients."},
    {"listen-metrics-urls", FLAG_URLS, AT(listen_metrics), NULL,
     "URLs to serve /metrics and /health on, beside those for clients."},
    {"metrics", FLAG_METRICS, AT(metrics_extensive), "basic",
     "'basic', or 'extensive' with histograms of how long calls took."},
    {"cors", FLAG_ORIGINS, AT(cors), "*",
     "Origins whose pages may read answers, as URLs separated by commas; *: all."},
    {"host-whitelist", FLAG_STRING, AT(host_whitelist), "*",
     "Hosts that HTTP requests without TLS may name, separated by commas; *: all."},
    {"initial-advertise-peer-urls", FLAG_URLS, AT(advertise_peer), "http://localhost:2380",
     "URLs at which the other members reach this one."},
    {"advertise-client-urls", FLAG_URLS, AT(advertise_client), "http://localhost:2379",
     "URLs at which clients reach this member."},
    {"initial-cluster", FLAG_STRING, AT(initial_cluster), NULL,
     "First members of a new cluster, or all of an existing one, as name=URL,name=URL."},
    {"discovery-srv", FLAG_STRING, AT(srv_domain), "",
     "Domain whose DNS records of type SRV list the members, instead of --initial-cluster."},
    {"discovery-srv-name", FLAG_STRING, AT(srv_name), "",
     "Suffix of the service in those records, if the domain has several clusters."},
    {"initial-cluster-state", FLAG_STATE, AT(existing), "new",
     "'new' for a new cluster; 'existing' to join one after `member add`."},
    {"initial-cluster-token", FLAG_STRING, AT(initial_token), "etcd-cluster",
     "Text from which the IDs of a new cluster and its members are made."},
    {"discovery", FLAG_STRING, AT(discovery.text), "",
     "URL at a discovery service, through which the first members of a new cluster find each "
     "other."},
    {"discovery-fallback", FLAG_STRING, AT(discovery.fallback), "exit",
     "What to do if that cluster has all its members already; only 'exit'."},
    {"discovery-proxy", FLAG_STRING, AT(discovery.proxy), "",
     "URL of an HTTP proxy through which the discovery service is reached."},
    {"enable-discovery-service", FLAG_BOOL, AT(discovery_service), "false",
     "Be a discovery service for new clusters; GET /new?size=3 returns a URL for --discovery."},
    {"force-new-cluster", FLAG_BOOL, AT(force_new), "false",
     "Make a new cluster of this member alone, with its present data. Use it for one start only."},
    {"strict-reconfig-check", FLAG_BOOL, AT(strict), "true",
     "Refuse membership changes that could cost the cluster its quorum."},
    {"max-learners", FLAG_COUNT_OF_MEMBERS, AT(learners_max), "1",
     "Maximum number of learners in the cluster, checked when this member adds one."},
    {"max-append-entries", FLAG_AT_ONCE, AT(append_entries_max), "1024",
     "Maximum number of log entries in one message to another member."},
    {"max-turn-keys", FLAG_AT_ONCE, AT(turn_keys_max), "4000",
     "Keys that a large read visits before other requests continue; a deletion: a quarter of it."},
    {"wal-segment-bytes", FLAG_SEGMENT_BYTES, AT(segment_bytes), "67108864",
     "Size in bytes at which a new file of the log is begun."},
    {"log-memory-bytes", FLAG_ENTRIES, AT(log_memory_max), "2097152",
     "Memory for applied entries of the log. Members that need older ones get them from the disk."},
    {"pre-vote", FLAG_BOOL, AT(pre_vote), "true",
     "Ask for votes before starting an election, so that a returning member disturbs no leader."},
    {"heartbeat-interval", FLAG_MILLISECONDS, AT(heartbeat_ns), "100",
     "Time between two heartbeats of the leader, in milliseconds."},
    {"election-timeout", FLAG_MILLISECONDS, AT(election_ns), "1000",
     "Time without a leader after which a member starts an election, in milliseconds."},
    {"snapshot-count", FLAG_ENTRIES, AT(snapshot_count), "100000",
     "Applied log entries after which a snapshot is taken; large entries cause it earlier."},
    {"experimental-snapshot-catchup-entries", FLAG_ENTRIES, AT(catchup_entries), "5000",
     "Log entries that are kept after a snapshot for members that lag behind."},
    {"initial-election-tick-advance", FLAG_BOOL, AT(tick_advance), "true",
     "Shorten the first election timeout when another member is connected."},
    {"max-request-bytes", FLAG_REQUEST_BYTES, AT(request_bytes_max), "1572864",
     "Maximum size of a client's request, in bytes."},
    {"max-txn-ops", FLAG_COUNT_OF_OPS, AT(txn_ops_max), "128",
     "Maximum number of compares in a transaction, and of operations in each of its branches."},
    {"quota-backend-bytes", FLAG_QUOTA, AT(quota_bytes), "0",
     "Size of all keys at which puts are refused with an alarm; 0: 2 GiB; negative: no quota."},
    {"experimental-enable-lease-checkpoint", FLAG_BOOL, AT(lease_checkpoints), "false",
     "Keep the remaining time of leases longer than 5 minutes when the leader changes."},
    {"experimental-initial-corrupt-check", FLAG_BOOL, AT(initial_corrupt_check), "false",
     "Compare the keys with those of the other members before serving clients."},
    {"experimental-corrupt-check-time", FLAG_DURATION, AT(corrupt_check_ns), "0s",
     "Interval at which the leader compares the keys of all members; 0: never."},
    {"auto-compaction-mode", FLAG_STRING, AT(compaction.mode), "periodic",
     "'periodic': keep old revisions for some time; 'revision': keep a number of them."},
    {"auto-compaction-retention", FLAG_STRING, AT(compaction.text), "0",
     "What to keep: hours, a duration such as 30m, or a number of revisions; 0: no compaction."},
    {"experimental-compaction-batch-limit", FLAG_AT_ONCE, AT(compact_batch), "1000",
     "Old revisions that a compaction removes before other requests continue."},
    {"max-feature-level", FLAG_FEATURE_LEVEL, AT(feature_level), "1",
     "0: refuse features that the first version lacks, so that you can return to that version."},
    {"max-concurrent-streams", FLAG_STREAMS, AT(streams_max), "4294967295",
     "Maximum number of open calls on one connection; never more than 4096."},
    {"grpc-keepalive-min-time", FLAG_DURATION, AT(keepalive_min_ns), "5s",
     "Minimum time between two pings of a client; faster clients are disconnected."},
    {"grpc-keepalive-interval", FLAG_DURATION, AT(keepalive_interval_ns), "2h",
     "Time without data from a client after which it is pinged; 0: never."},
    {"grpc-keepalive-timeout", FLAG_DURATION, AT(keepalive_timeout_ns), "20s",
     "Time to wait for the answer to such a ping before the client is disconnected."},
    {"cert-file", FLAG_STRING, AT(client_tls.cert_file), "",
     "Certificate that clients see on https:// URLs."},
    {"key-file", FLAG_STRING, AT(client_tls.key_file), "", "Key of that certificate."},
    {"client-cert-auth", FLAG_BOOL, AT(client_tls.client_auth), "false",
     "Require certificates from clients."},
    {"trusted-ca-file", FLAG_STRING, AT(client_tls.ca_file), "",
     "Certificate authorities for clients; with this flag, clients need a certificate."},
    {"client-crl-file", FLAG_STRING, AT(client_tls.crl_file), "",
     "List of revoked certificates of clients."},
    {"client-cert-allowed-hostname", FLAG_STRING, AT(client_tls.allowed_hostname), "",
     "Host name for which certificates of clients must be valid."},
    {"auto-tls", FLAG_BOOL, AT(client_auto_tls), "false",
     "Without --cert-file: create a certificate, which clients cannot verify."},
    {"peer-cert-file", FLAG_STRING, AT(peer_tls.cert_file), "",
     "Certificate for connections to other members, in both directions."},
    {"peer-key-file", FLAG_STRING, AT(peer_tls.key_file), "", "Key of that certificate."},
    {"peer-client-cert-auth", FLAG_BOOL, AT(peer_tls.client_auth), "false",
     "Require certificates from other members."},
    {"peer-trusted-ca-file", FLAG_STRING, AT(peer_tls.ca_file), "",
     "Certificate authorities for other members; with this flag, members need a certificate."},
    {"peer-crl-file", FLAG_STRING, AT(peer_tls.crl_file), "",
     "List of revoked certificates of other members."},
    {"peer-cert-allowed-cn", FLAG_STRING, AT(peer_tls.allowed_cn), "",
     "Common name that the certificates of other members must have."},
    {"peer-cert-allowed-hostname", FLAG_STRING, AT(peer_tls.allowed_hostname), "",
     "Host name for which certificates of other members must be valid."},
    {"peer-auto-tls", FLAG_BOOL, AT(peer_auto_tls), "false",
     "Without --peer-cert-file: create a certificate, and accept any from other members."},
    {"experimental-peer-skip-client-san-verification", FLAG_BOOL, AT(peer_skip_address), "false",
     "Do not compare the address of another member with its certificate."},
    {"auth-token", FLAG_STRING, AT(auth_token), "simple",
     "'simple', or 'jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=5m' for signed tokens."},
    {"auth-token-ttl", FLAG_SECONDS, AT(token_ttl_ns), "300",
     "Seconds that a client stays logged in without a request."},
    {"auth-strict", FLAG_BOOL, AT(auth_strict), "false",
     "As in etcd 3.4.45: only root may compact, disarm alarms, move the leader or ask for status."},
    {"bcrypt-cost", FLAG_BCRYPT_COST, AT(bcrypt_cost), "10",
     "Cost of hashing a password, from 4 to 31: each step doubles the time."},
    {"cipher-suites", FLAG_STRING, AT(cipher_suites), "",
     "Cipher suites of TLS 1.2, separated by commas; empty: the usual ones."},
    {"experimental-watch-progress-notify-interval", FLAG_DURATION, AT(watch_notify_ns), "10m",
     "Interval of progress notifications for watches that request them."},
    {"debug", FLAG_BOOL, AT(debug), "false", "The same as --log-level=debug."},
    {"log-level", FLAG_LEVEL, AT(log_level), "info",
     "Lowest level that is logged: debug, info, warn, error, panic or fatal."},
    {"version", FLAG_BOOL, AT(show_version), "false", "Print the version and exit."},
    {"help", FLAG_BOOL, AT(show_help), "false", "Print this text and exit."},
};

const size_t config_flag_count = sizeof(config_flags) / sizeof(config_flags[0]);
_Static_assert(sizeof(config_flags) / sizeof(config_flags[0]) <= CONFIG_FLAGS_MAX,
               "struct parse has no room for another flag");

/* Copies a value and makes its line ends visible, because environment files from other systems may
 * contain carriage returns. */
static void show(const char *value, char *out, size_t size)
{
    size_t n = 0;
    for (; *value != '\0' && n + 3 < size; value++) {
        const char *escape = *value == '\r' ? "\\r" : *value == '\n' ? "\\n" : NULL;
        n += escape != NULL ? fmt(out + n, size - n, "%s", escape) : 0;
        if (escape == NULL) {
            out[n++] = *value;
        }
    }
    out[n] = '\0';
}

/* Reports a bad value in the words of Go's flag library or, for a variable, of etcd. */
static int bad_value(struct parse *p, const struct flag *flag, const char *given, const char *what)
{
    char value[256];
    show(given, value, sizeof(value));
    if (p->variable != NULL) {
        return CONTRADICT(p, "invalid value \"%s\" for %s: %s", value, p->variable, what);
    }
    return REFUSE(p, "invalid value \"%s\" for flag -%s: %s", value, flag->name, what);
}

static void *field_of(struct parse *p, const struct flag *flag)
{
    return (char *)p->config + flag->offset;
}

static int set_bool(struct parse *p, const struct flag *flag, const char *value)
{
    static const char *const yes[] = {"1", "t", "T", "true", "TRUE", "True"};
    static const char *const no[] = {"0", "f", "F", "false", "FALSE", "False"};
    bool *field = field_of(p, flag);
    for (size_t i = 0; i < sizeof(yes) / sizeof(yes[0]); i++) {
        if (strcmp(value, yes[i]) == 0 || strcmp(value, no[i]) == 0) {
            *field = strcmp(value, yes[i]) == 0;
            return 0;
        }
    }
    if (p->variable != NULL) {
        return bad_value(p, flag, value, "parse error");
    }
    return REFUSE(p, "invalid boolean value \"%s\" for -%s: parse error", value, flag->name);
}

static int set_urls(struct parse *p, const struct flag *flag, const char *value)
{
    struct config_urls *urls = field_of(p, flag);
    mem_free(p->mem, urls->owned);
    urls->owned = mem_strdup(p->mem, value, strlen(value));
    url_lower_schemes(urls->owned);
    struct slice rest = slice_str(urls->owned);
    urls->count = 0;
    while (rest.len > 0) {
        struct slice one = url_trim(slice_cut(&rest, ','));
        if (urls->count == MEMBER_URLS_MAX) {
            return REFUSE(p, "--%s: at most %d URLs", flag->name, MEMBER_URLS_MAX);
        }
        struct url *url = &urls->url[urls->count];
        if (url_parse(one, url) != 0) {
            return REFUSE(
                p,
                "invalid value \"%.*s\" for --%s: URL must be http:// or https:// with host and "
                "port and no path",
                (int)one.len, (const char *)one.ptr, flag->name);
        }
        if (url->local && strstr(flag->name, "peer") != NULL) {
            return REFUSE(p,
                          "--%s: members cannot reach each other by the unix socket \"%.*s\"; use "
                          "http:// or https://",
                          flag->name, (int)one.len, (const char *)one.ptr);
        }
        urls->text[urls->count++] = one;
    }
    if (urls->count == 0 && flag->initial != NULL) {
        return REFUSE(p, "--%s is empty", flag->name);
    }
    return 0;
}

/* Sets a list of URLs that are compared as texts, or "*". */
static int set_origins(struct parse *p, const struct flag *flag, const char *value)
{
    struct slice rest = slice_str(value);
    while (!slice_eq_str(rest, "*")) {
        ptrdiff_t comma = slice_find(rest, ',');
        struct slice one = comma < 0 ? rest : slice_of(rest.ptr, (size_t)comma);
        struct url url;
        if (url_parse(one, &url) != 0) {
            return bad_value(p, flag, value, "URLs with http:// or https://, host and port");
        }
        if (comma < 0) {
            break;
        }
        rest = slice_from(rest, one.len + 1);
    }
    const char **field = field_of(p, flag);
    *field = value;
    return 0;
}

static int set_milliseconds(struct parse *p, const struct flag *flag, const char *value)
{
    uint64_t ms = 0;
    if (slice_to_u64(slice_str(value), &ms) != 0 || ms > 1000 * 1000) {
        return bad_value(p, flag, value, "parse error");
    }
    int64_t *field = field_of(p, flag);
    *field = (int64_t)ms * MS_NS;
    return 0;
}

static int set_member_count(struct parse *p, const struct flag *flag, const char *value)
{
    uint64_t count = 0;
    if (slice_to_u64(slice_str(value), &count) != 0 || count < 1 || count > MEMBERS_MAX) {
        char what[64];
        fmt(what, sizeof(what), "a number from 1 to %d", MEMBERS_MAX);
        return bad_value(p, flag, value, what);
    }
    uint8_t *field = field_of(p, flag);
    *field = (uint8_t)count;
    return 0;
}

static int set_entries(struct parse *p, const struct flag *flag, const char *value)
{
    uint64_t count = 0;
    if (slice_to_u64(slice_str(value), &count) != 0) {
        return bad_value(p, flag, value, "parse error");
    }
    if (count == 0) {
        return bad_value(p, flag, value, "must be at least 1");
    }
    uint64_t *field = field_of(p, flag);
    *field = count;
    return 0;
}

static int set_duration(struct parse *p, const struct flag *flag, const char *value)
{
    int64_t *field = field_of(p, flag);
    if (duration_parse(slice_str(value), field) != 0 || *field < 0) {
        return bad_value(p, flag, value, "parse error");
    }
    return 0;
}

/* Sets a uint32_t field to the number in `value`, which must be at most `most`. */
static int set_number(struct parse *p, const struct flag *flag, const char *value, uint64_t most)
{
    uint64_t number = 0;
    if (slice_to_u64(slice_str(value), &number) != 0) {
        return bad_value(p, flag, value, "parse error");
    }
    if (number > most) {
        char what[64];
        fmt(what, sizeof(what), "a number from 0 to %llu", (unsigned long long)most);
        return bad_value(p, flag, value, what);
    }
    uint32_t *field = field_of(p, flag);
    *field = (uint32_t)number;
    return 0;
}

static int set_request_bytes(struct parse *p, const struct flag *flag, const char *value)
{
    uint64_t bytes = 0;
    if (slice_to_u64(slice_str(value), &bytes) != 0) {
        return bad_value(p, flag, value, "parse error");
    }
    if (bytes < 1 || bytes > REQUEST_BYTES_TOP) {
        char what[96];
        fmt(what, sizeof(what),
            "from 1 to %d, because a larger request does not fit into a message between members",
            REQUEST_BYTES_TOP);
        return bad_value(p, flag, value, what);
    }
    uint32_t *field = field_of(p, flag);
    *field = (uint32_t)bytes;
    return 0;
}

#define QUOTA_DEFAULT (UINT64_C(2) << 30)

static int set_quota(struct parse *p, const struct flag *flag, const char *value)
{
    int64_t bytes = 0;
    uint64_t *field = field_of(p, flag);
    if (slice_to_i64(slice_str(value), &bytes) != 0) {
        return bad_value(p, flag, value, "parse error");
    }
    *field = bytes == 0 ? QUOTA_DEFAULT : bytes < 0 ? 0 : (uint64_t)bytes;
    return 0;
}

static int set_streams(struct parse *p, const struct flag *flag, const char *value)
{
    uint64_t count = 0;
    if (slice_to_u64(slice_str(value), &count) != 0 || count > UINT32_MAX) {
        return bad_value(p, flag, value, "parse error");
    }
    if (count == 0) {
        return bad_value(p, flag, value, "must be at least 1");
    }
    uint32_t *field = field_of(p, flag);
    *field = (uint32_t)count;
    return 0;
}

static int set_at_once(struct parse *p, const struct flag *flag, const char *value)
{
    uint64_t count = 0;
    if (slice_to_u64(slice_str(value), &count) != 0 || count < 1 || count > AT_ONCE_MAX) {
        return REFUSE(p, "invalid value \"%s\" for flag -%s: a number from 1 to %d", value,
                      flag->name, AT_ONCE_MAX);
    }
    uint32_t *field = field_of(p, flag);
    *field = (uint32_t)count;
    return 0;
}

static int set_segment_bytes(struct parse *p, const struct flag *flag, const char *value)
{
    uint64_t bytes = 0;
    if (slice_to_u64(slice_str(value), &bytes) != 0 || bytes < STORAGE_SEGMENT_BYTES_MIN ||
        bytes > STORAGE_SEGMENT_BYTES_MAX) {
        return REFUSE(p, "invalid value \"%s\" for flag -%s: a number from %llu to %llu", value,
                      flag->name, (unsigned long long)STORAGE_SEGMENT_BYTES_MIN,
                      (unsigned long long)STORAGE_SEGMENT_BYTES_MAX);
    }
    uint64_t *field = field_of(p, flag);
    *field = bytes;
    return 0;
}

static int set_seconds(struct parse *p, const struct flag *flag, const char *value)
{
    uint64_t seconds = 0;
    if (slice_to_u64(slice_str(value), &seconds) != 0 || seconds < 1 || seconds > UINT32_MAX) {
        return bad_value(p, flag, value, "a number of seconds from 1 on");
    }
    int64_t *field = field_of(p, flag);
    *field = (int64_t)seconds * SEC_NS;
    return 0;
}

static int set_bcrypt_cost(struct parse *p, const struct flag *flag, const char *value)
{
    uint64_t cost = 0;
    if (slice_to_u64(slice_str(value), &cost) != 0 || cost < PASSWORD_COST_MIN ||
        cost > PASSWORD_COST_MAX) {
        return bad_value(p, flag, value, "a number from 4 to 31");
    }
    uint32_t *field = field_of(p, flag);
    *field = (uint32_t)cost;
    return 0;
}

/* Sets a bool field to whether the value is the second of two words. */
static int set_choice(struct parse *p, const struct flag *flag, const char *value,
                      const char *first, const char *second)
{
    bool *field = field_of(p, flag);
    if (strcmp(value, first) != 0 && strcmp(value, second) != 0) {
        char what[64];
        fmt(what, sizeof(what), "'%s' or '%s'", first, second);
        return bad_value(p, flag, value, what);
    }
    *field = strcmp(value, second) == 0;
    return 0;
}

int config_flag_set(struct parse *p, const struct flag *flag, const char *value)
{
    switch (flag->kind) {
    case FLAG_STRING: {
        const char **field = field_of(p, flag);
        *field = value;
        return 0;
    }
    case FLAG_BOOL: return set_bool(p, flag, value);
    case FLAG_URLS: return set_urls(p, flag, value);
    case FLAG_ORIGINS: return set_origins(p, flag, value);
    case FLAG_MILLISECONDS: return set_milliseconds(p, flag, value);
    case FLAG_COUNT_OF_MEMBERS: return set_member_count(p, flag, value);
    case FLAG_ENTRIES: return set_entries(p, flag, value);
    case FLAG_DURATION: return set_duration(p, flag, value);
    case FLAG_REQUEST_BYTES: return set_request_bytes(p, flag, value);
    case FLAG_STREAMS: return set_streams(p, flag, value);
    case FLAG_AT_ONCE: return set_at_once(p, flag, value);
    case FLAG_COUNT_OF_OPS: return set_number(p, flag, value, UINT32_MAX);
    case FLAG_QUOTA: return set_quota(p, flag, value);
    case FLAG_FEATURE_LEVEL: return set_number(p, flag, value, FEATURE_LEVEL);
    case FLAG_SEGMENT_BYTES: return set_segment_bytes(p, flag, value);
    case FLAG_STATE: return set_choice(p, flag, value, "new", "existing");
    case FLAG_METRICS: return set_choice(p, flag, value, "basic", "extensive");
    case FLAG_SECONDS: return set_seconds(p, flag, value);
    case FLAG_BCRYPT_COST: return set_bcrypt_cost(p, flag, value);
    case FLAG_LEVEL: {
        enum log_level *field = field_of(p, flag);
        if (log_level_parse(slice_str(value), field) != 0) {
            return bad_value(p, flag, value, "debug, info, warn, error, panic or fatal");
        }
        return 0;
    }
    }
    UNREACHABLE();
}

int config_flag_find(struct slice name)
{
    for (size_t i = 0; i < config_flag_count; i++) {
        if (slice_eq_str(name, config_flags[i].name)) {
            return (int)i;
        }
    }
    return -1;
}

void config_help(struct buf *out)
{
    buf_add_str(out, "usage: quorated [flags]\n\n"
                     "Starts one member of a cluster. Instead of a flag, its variable can be set,\n"
                     "such as ETCD_DATA_DIR for --data-dir. To use both is an error.\n\n");
    for (size_t i = 0; i < config_flag_count; i++) {
        buf_printf(out, "  --%s", config_flags[i].name);
        if (config_flags[i].initial != NULL) {
            buf_printf(out, " '%s'", config_flags[i].initial);
        }
        buf_printf(out, "\n      %s\n", config_flags[i].help);
    }
}

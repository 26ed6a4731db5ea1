/* The flags that `configuration: random` picks for etcd. README.md lists those that no run picks,
 * and simulated.etcd.flags compares both with `etcd --help`. */
#include "impl.h"

#include "base/macros.h"
#include "base/text.h"
#include "target/target.h"

#define CHOICES_MAX 4
#define TRACING     "experimental-distributed-tracing-"

/* True if all members have this value of the flag. */
static bool flag_is_set_to(const struct scenario *s, const char *name, const char *value)
{
    for (size_t i = 0; i < s->member_count; i++) {
        const char *own = member_flag(&s->members[i], &s->flags, name);
        if (own == NULL || strcmp(own, value) != 0) {
            return false;
        }
    }
    return true;
}

/* True if the seed picks all requests, so that no step or expectation needs one to succeed. */
static bool has_only_random_requests(const struct nemesis *nemesis)
{
    return nemesis->scenario->focused && nemesis->journal->given->step_count == 0;
}

static bool has_small_random_requests(const struct nemesis *nemesis)
{
    return has_only_random_requests(nemesis) && !nemesis->has_large_values;
}

static bool has_lease_checkpoints(const struct nemesis *nemesis)
{
    return flag_is_set_to(nemesis->scenario, "experimental-enable-lease-checkpoint", "true");
}

/* Earlier versions refuse to start with a gate that they do not know. */
static bool has_gates_of_3_7(const struct nemesis *nemesis)
{
    const struct target *target = nemesis->journal->options.target;
    return target_api_minor(target) >= 7 && target->program_count == 0;
}

static bool has_tls(const struct nemesis *nemesis)
{
    return nemesis->scenario->tls != TLS_NOWHERE;
}

static bool has_signed_peers(const struct nemesis *nemesis)
{
    return has_tls(nemesis) &&
           !configuration_has(&nemesis->scenario->configuration, OPTION_PEER_AUTO_TLS);
}

/* One in so many of the runs to which a setting applies has it, with one of its choices. A choice
 * has flags, separated by blanks; those that a version lacks are left out. If two settings have the
 * same flag, the earlier one holds. */
static const struct setting {
    const char *name; /* of its random stream */
    uint64_t one_in;
    const char *choices[CHOICES_MAX];
    bool (*applies)(const struct nemesis *nemesis); /* NULL: in every run */
} settings[] = {
    {"auto-compaction", 6,
     .choices = {"auto-compaction-mode=revision auto-compaction-retention=20",
                 "auto-compaction-mode=periodic auto-compaction-retention=1h"}},
    {"metrics-urls", 5,
     .choices =
         {"listen-metrics-urls=http://0.0.0.0:2381",
          "listen-metrics-urls=http://0.0.0.0:2381,http://127.0.0.1:2382 metrics=extensive"}},
    {"http-urls", 8, .choices = {"listen-client-http-urls=http://0.0.0.0:2383"}},
    {"pprof", 8, .choices = {"enable-pprof=true"}},
    {"origins", 8,
     .choices = {"cors=http://a.test:80,https://b.test:8443", "cors=* host-whitelist=*"}},
    {"v2", 4,
     .choices = {"enable-v2=true", "enable-v2=true", "v2-deprecation=write-only",
                 "v2-deprecation=write-only-drop-data"}},
    {"gateway", 10, .choices = {"enable-grpc-gateway=false"}},
    {"log-level", 10, .choices = {"log-level=debug"}},
    {"log-outputs", 10,
     .choices = {"log-outputs=stderr,etcd.log",
                 "log-outputs=stderr,etcd.log enable-log-rotation=true "
                 "log-rotation-config-json={\"maxsize\":1,\"maxbackups\":2}"}},
    {"slow-requests", 10,
     .choices = {"experimental-warning-apply-duration=1us "
                 "experimental-warning-unary-request-duration=1us"}},
    /* No collector runs. With sampled spans, a shutdown would wait 5s for it. */
    {"tracing", 12,
     .choices = {"experimental-enable-distributed-tracing=true " TRACING
                 "address=127.0.0.1:4317 " TRACING "instance-id=one " TRACING
                 "service-name=store"}},
    {"mlock", 8, .choices = {"experimental-memory-mlock=true"}},
    {"startup-defragmentation", 6,
     .choices = {"experimental-bootstrap-defrag-threshold-megabytes=1"}},
    {"defragmentation", 6, .choices = {"experimental-stop-grpc-service-on-defrag=true"}},
    {"batches", 4,
     .choices = {"backend-batch-limit=1", "backend-batch-limit=7", "backend-batch-interval=10ms",
                 "backend-batch-interval=400ms"}},
    {"freelist", 4,
     .choices = {"experimental-backend-bbolt-freelist-type=array",
                 "experimental-backend-bbolt-freelist-type=map"}},
    {"buffers", 6, .choices = {"experimental-txn-mode-write-with-shared-buffer=false"}},
    {"compaction-pauses", 8,
     .choices = {"experimental-compaction-sleep-interval=1ms",
                 "experimental-compaction-sleep-interval=30ms"}},
    {"old-files", 4, .choices = {"max-snapshots=1 max-wals=1", "max-snapshots=0 max-wals=0"}},
    {"wal-dir", 8, .choices = {"wal-dir=apart/wal"}},
    {"progress", 6, .choices = {"experimental-watch-progress-notify-interval=200ms"}},
    {"initial-check", 8, .choices = {"experimental-initial-corrupt-check=true"}},
    {"periodic-checks", 5,
     .choices = {"experimental-corrupt-check-time=1s",
                 "experimental-compact-hash-check-enabled=true "
                 "experimental-compact-hash-check-time=500ms"}},
    {"checkpoints", 6,
     .choices = {"experimental-enable-lease-checkpoint=true "
                 "experimental-enable-lease-checkpoint-persist=true"}},
    {"persisted-checkpoints", 2, .choices = {"experimental-enable-lease-checkpoint-persist=true"},
     .applies = has_lease_checkpoints},
    {"downgrade-check", 8, .choices = {"experimental-downgrade-check-time=200ms"}},
    {"cluster-token", 6, .choices = {"initial-cluster-token=production"}},
    /* etcd raises a timeout below 5s to that. */
    {"peer-timeouts", 10,
     .choices = {"raft-read-timeout=7s raft-write-timeout=7s",
                 "raft-read-timeout=1s raft-write-timeout=1s"}},
    {"sockets", 6,
     .choices = {"socket-reuse-address=true", "socket-reuse-address=true socket-reuse-port=true"}},
    {"local-address", 8, .choices = {"experimental-set-member-localaddr=true"}},
    {"streams", 8, .choices = {"max-concurrent-streams=1000 grpc-keepalive-interval=10s"}},
    {"pings", 8, .choices = {"grpc-keepalive-min-time=1s grpc-keepalive-interval=1s"}},
    {"transaction-size", 6, .choices = {"max-txn-ops=3"}, .applies = has_only_random_requests},
    {"request-size", 4, .choices = {"max-request-bytes=1024", "max-request-bytes=8192"},
     .applies = has_small_random_requests},
    {"token-lifetime", 4, .choices = {"auth-token-ttl=1", "auth-token-ttl=3"},
     .applies = has_only_random_requests},
    {"gates", 3,
     .choices = {"feature-gates=FastLeaseKeepAlive=false", "feature-gates=PriorityRequest=true",
                 "feature-gates=FastLeaseKeepAlive=false,PriorityRequest=true"},
     .applies = has_gates_of_3_7},
    {"tls-versions", 2,
     .choices =
         {"tls-min-version=TLS1.3", "tls-max-version=TLS1.2",
          "tls-max-version=TLS1.2 "
          "cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_AES_256_GCM_"
          "SHA384",
          "tls-max-version=TLS1.2 "
          "cipher-suites=TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305,TLS_ECDHE_ECDSA_WITH_AES_128_GCM_"
          "SHA256"},
     .applies = has_tls},
    /* The certificate of every member names the loopback address. */
    {"peer-identities", 2,
     .choices = {"peer-client-cert-auth=true",
                 "peer-client-cert-auth=true peer-cert-allowed-hostname=127.0.0.1",
                 "experimental-peer-skip-client-san-verification=true"},
     .applies = has_signed_peers},
    {"ticks", 8, .choices = {"initial-election-tick-advance=false"}},
    {"tokens", 4,
     .choices = {"auth-token=jwt,sign-method=RS256,priv-key=" TOKEN_KEY_RSA,
                 "auth-token=jwt,sign-method=PS256,priv-key=" TOKEN_KEY_RSA ",ttl=10m",
                 "auth-token=jwt,sign-method=ES256,priv-key=" TOKEN_KEY_EC}},
};

/* True if clients send over 100 requests per second, however late the responses are. */
static bool has_fast_open_load(const struct scenario *s)
{
    double per_s = 0;
    for (const struct load_spec *load = s->loads; load < s->loads + s->load_count; load++) {
        if (load->open && load->rate > 0) {
            per_s += (double)load->rate * SEC_NS / (double)load->rate_ns;
        }
    }
    return per_s > 100;
}

/* True if a step or a workload depends on what the flag would change. */
static bool conflicts(const struct scenario *s, const char *flag)
{
    if (strcmp(flag, "backend-batch-limit") == 0) {
        /* Frequent backend commits would overload the member, and that counts as a stall. */
        return has_fast_open_load(s);
    }
    if (strcmp(flag, "v2-deprecation") == 0) {
        return swarm_has_flag(s, "enable-v2");
    }
    if (strcmp(flag, "wal-dir") == 0) {
        /* Tools, restores and replaced directories expect the WAL in the data directory. */
        bool uses_directory = s->data.given || s->nemesis[NEMESIS_MEMBERSHIP].mean_ns != 0 ||
                              s->nemesis[NEMESIS_RECOVERY].mean_ns != 0;
        for (const struct step *step = s->steps; step < s->steps + s->step_count; step++) {
            const struct action *a = &step->action;
            uses_directory |= a->data != NULL || (a->kind == ACTION_CTL && a->ctl.host != NULL);
        }
        return uses_directory;
    }
    bool moves_gateway =
        strcmp(flag, "listen-client-http-urls") == 0 || strcmp(flag, "enable-grpc-gateway") == 0;
    return moves_gateway &&
           (s->app_count > 0 || has_op(s, LOAD_OP_RANDOM_GATEWAY) || has_op(s, LOAD_OP_EDGES));
}

/* Appends the flags of a choice, unless the scenario has one of them or rules it out. */
static void add_choice(struct nemesis *nemesis, const char *choice, struct flag_list *flags)
{
    size_t before = flags->count;
    for (struct slice rest = slice_str(choice); rest.len > 0;) {
        struct slice value = slice_cut(&rest, ' ');
        const char *name = text_copy_slice(nemesis->journal->mem, slice_cut(&value, '='));
        if (swarm_has_flag(nemesis->scenario, name) || conflicts(nemesis->scenario, name) ||
            slice_eq_str(avoid_flag(nemesis, name, value), "-")) {
            flags->count = before;
            return;
        }
        flags->items =
            mem_resize(nemesis->mem, flags->items, (flags->count + 1) * sizeof(struct flag));
        flags->items[flags->count++] =
            (struct flag){.name = name, .value = text_copy_slice(nemesis->journal->mem, value)};
    }
}

void settings_draw(struct nemesis *nemesis)
{
    struct flag_list flags = {0};
    for (const struct setting *s = settings; s < settings + COUNT(settings); s++) {
        struct rng rng = configuration_stream(nemesis, s->name);
        size_t choices = 0;
        while (choices < CHOICES_MAX && s->choices[choices] != NULL) {
            choices++;
        }
        if ((s->applies == NULL || s->applies(nemesis)) && rng_below(&rng, s->one_in) == 0) {
            add_choice(nemesis, s->choices[rng_below(&rng, choices)], &flags);
        }
    }
    target_keep_known_flags(nemesis->journal->options.target, &flags);
    for (size_t i = 0; i < flags.count; i++) {
        swarm_set_flag(nemesis, flags.items[i].name, flags.items[i].value);
    }
}

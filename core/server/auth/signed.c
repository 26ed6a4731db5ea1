/* The flag --auth-token, and signed tokens (JWT): every member with the same key can verify them,
 * also after a restart. A token stays valid when users and roles change, unless its user was
 * deleted or got another password. */
#include "auth/access.h"
#include "auth/jwt.h"
#include "base/duration.h"
#include "base/fmt.h"
#include "env/signer.h"
#include "node.h"

/* Time to live of a signed token if --auth-token has no option ttl. */
#define TTL "5m"

enum option {
    METHOD,
    PUBLIC_KEY,
    PRIVATE_KEY,
    LIFETIME,
    OPTION_COUNT
};

static const char *const names[] = {
    [METHOD] = "sign-method",
    [PUBLIC_KEY] = "pub-key",
    [PRIVATE_KEY] = "priv-key",
    [LIFETIME] = "ttl",
};

struct options {
    bool given[OPTION_COUNT];
    char values[OPTION_COUNT][1024];
};

/* Reads NAME=VALUE. Logs a warning about an unknown name, which etcd ignores silently. */
static int read_option(struct env *env, struct slice part, struct options *options)
{
    ptrdiff_t equals = slice_find(part, '=');
    if (equals < 0) {
        return ERR_INVALID;
    }
    struct slice name = slice_of(part.ptr, (size_t)equals);
    struct slice value = slice_from(part, (size_t)equals + 1);
    for (size_t i = 0; i < OPTION_COUNT; i++) {
        if (slice_eq_str(name, names[i])) {
            if (options->given[i] || value.len >= sizeof(options->values[i])) {
                return ERR_INVALID;
            }
            options->given[i] = true;
            memcpy(options->values[i], value.ptr, value.len);
            return 0;
        }
    }
    LOG(env, WARN, "ignored an unknown option of --auth-token", log_slice("option", name));
    return 0;
}

static int read_options(struct env *env, struct slice text, struct options *options, char *why,
                        size_t why_size)
{
    struct slice kind = slice_cut(&text, ',');
    if (!slice_eq_str(kind, "simple") && !slice_eq_str(kind, "jwt")) {
        fmt(why, why_size, "the type is simple or jwt, not \"%.*s\"", (int)kind.len,
            (const char *)kind.ptr);
        return ERR_INVALID;
    }
    while (text.len > 0) {
        struct slice part = slice_cut(&text, ',');
        if (read_option(env, part, options) != 0) {
            fmt(why, why_size, "\"%.*s\" is not NAME=VALUE, too long, or given twice",
                (int)part.len, (const char *)part.ptr);
            return ERR_INVALID;
        }
    }
    return 0;
}

static int open_signer(struct server *server, const struct options *options, char *why,
                       size_t why_size)
{
    struct access *access = access_of(server);
    const char *method = options->values[METHOD];
    const char *ttl = options->given[LIFETIME] ? options->values[LIFETIME] : TTL;
    const struct env_signer_options keys = {.method = method,
                                            .public_file = options->values[PUBLIC_KEY],
                                            .private_file = options->values[PRIVATE_KEY]};
    if (duration_parse(slice_str(ttl), &access->signed_ttl_ns) != 0 ||
        access->signed_ttl_ns < SEC_NS) {
        fmt(why, why_size, "ttl is a duration of at least 1s such as 5m, not \"%s\"", ttl);
        return ERR_INVALID;
    }
    int rv = env_signer_new(server->env, &keys, &access->signer, why, why_size);
    if (rv == 0) {
        fmt(access->method, sizeof(access->method), "%s", method);
    }
    return rv;
}

bool signed_open(struct server *server)
{
    struct slice text = slice_str(server->config.auth_token);
    struct options options = {0};
    char reason[1400];
    char why[1500];
    if (text.len == 0) {
        return true;
    }
    int rv = read_options(server->env, text, &options, reason, sizeof(reason));
    if (rv == 0 && slice_starts_with(text, "jwt")) {
        rv = open_signer(server, &options, reason, sizeof(reason));
    }
    if (rv != 0) {
        fmt(why, sizeof(why), "auth: %s (--auth-token: %s)",
            rv == ERR_NOT_FOUND ? "missing key data" : "invalid auth options", reason);
        server_fatal(server, why);
    }
    return rv == 0;
}

int signed_make(struct server *server, struct slice user, struct buf *token)
{
    const struct access *access = access_of(server);
    int64_t end_ns = env_wall_ns(server->env) + access->signed_ttl_ns;
    const struct jwt_claims claims = {user, access->store.revision, (uint64_t)(end_ns / SEC_NS), 0};
    struct buf signature;
    buf_init(&signature, server->env->mem);
    jwt_begin(token, access->method, &claims);
    int rv = env_sign(server->env, access->signer, buf_slice(token), &signature);
    jwt_end(token, buf_slice(&signature));
    buf_fini(&signature);
    return rv;
}

/* A token that was verified is remembered, so that its signature is checked only once. */
const struct token *signed_verify(struct server *server, struct slice text)
{
    const struct access *access = access_of(server);
    struct jwt_claims claims;
    struct slice signed_part;
    struct buf signature;
    struct buf name;
    const struct token *token = NULL;
    buf_init(&signature, server->env->mem);
    buf_init(&name, server->env->mem);
    uint64_t now_s = (uint64_t)(env_wall_ns(server->env) / SEC_NS);
    if (jwt_read(text, access->method, &signed_part, &signature) == 0 &&
        env_verify(server->env, access->signer, signed_part, buf_slice(&signature)) &&
        jwt_claims(signed_part, &claims, &name) == 0 && claims.begin_s <= now_s &&
        claims.expiry_s > now_s) {
        uint64_t left_s = claims.expiry_s - now_s;
        left_s = left_s < UINT32_MAX ? left_s : UINT32_MAX;
        token = token_add(server, text, claims.user, claims.revision,
                          env_now_ns(server->env) + (int64_t)left_s * SEC_NS);
    }
    buf_fini(&signature);
    buf_fini(&name);
    return token;
}

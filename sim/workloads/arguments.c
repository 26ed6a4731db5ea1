#include "arguments.h"

#include "base/duration.h"

#define ENDPOINTS_MAX 64
#define WHY_MAX       512

const char *argument(const struct env *env, const char *name)
{
    size_t len = strlen(name);
    for (size_t i = 1; i < env->arg_count; i++) {
        const char *a = env->args[i];
        if (strncmp(a, "--", 2) == 0 && strncmp(a + 2, name, len) == 0 && a[2 + len] == '=') {
            return a + 3 + len;
        }
    }
    return NULL;
}

uint64_t argument_number(const struct env *env, const char *name, uint64_t otherwise)
{
    const char *text = argument(env, name);
    uint64_t value = otherwise;
    if (text != NULL && slice_to_u64(slice_str(text), &value) != 0) {
        return otherwise;
    }
    return value;
}

struct env_tls *arguments_tls(struct env *env)
{
    /* etcd's clients resume no session, so they notice a bad certificate at their next connection.
     */
    const struct env_tls_options options = {.ca_file = argument(env, "cacert"),
                                            .cert_file = argument(env, "cert"),
                                            .key_file = argument(env, "key-file"),
                                            .never_resume = true};
    struct env_tls *tls = NULL;
    char why[WHY_MAX];
    bool opened =
        options.ca_file != NULL && env_tls_new(env, &options, &tls, why, sizeof(why)) == 0;
    return opened ? tls : NULL;
}

static void read_user(struct env *env, struct client_config *config)
{
    const char *user = argument(env, "user");
    const char *colon = user != NULL ? strchr(user, ':') : NULL;
    if (colon != NULL) {
        config->user = mem_strdup(env->mem, user, (size_t)(colon - user));
        config->password = colon + 1;
        config->login_timeout_ns = (int64_t)argument_number(env, "timeout-ns", 5 * SEC_NS);
    }
}

int arguments_client(struct env *env, struct client_config *config)
{
    const char *balancer = argument(env, "balancer");
    const char *list = argument(env, "endpoints");
    struct slice *endpoints = mem_zalloc(env->mem, ENDPOINTS_MAX, sizeof(endpoints[0]));
    *config = (struct client_config){
        .endpoints = endpoints,
        .tls = arguments_tls(env),
        .keepalive_time_ns = 2 * SEC_NS,
        .keepalive_timeout_ns = 6 * SEC_NS,
        .balancer = balancer != NULL ? client_balancer_of(slice_str(balancer)) : 0};
    read_user(env, config);
    for (struct slice rest = slice_str(list != NULL ? list : "");
         rest.len > 0 && config->endpoint_count < ENDPOINTS_MAX;) {
        endpoints[config->endpoint_count++] = slice_cut(&rest, ',');
    }
    return config->endpoint_count > 0 && config->balancer != BALANCERS ? 0 : ERR_USAGE;
}

uint8_t arguments_any_endpoint(struct env *env, const struct client_config *config)
{
    struct rng rng = env_random(env, "endpoints");
    bool chooses = config->balancer == BALANCER_ROUND_ROBIN;
    return chooses ? (uint8_t)(1 + rng_below(&rng, config->endpoint_count)) : 0;
}

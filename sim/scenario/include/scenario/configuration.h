/* `configuration`: the ways to configure etcd that are not a flag with one value for all members.
 */
#ifndef SCENARIO_CONFIGURATION_H
#define SCENARIO_CONFIGURATION_H

#include "scenario/value.h"

/* If --auth-token names one of these files, each simulated member gets the same private key in it.
 */
#define TOKEN_KEY_RSA "/etc/tls/jwt-rsa.pem"
#define TOKEN_KEY_EC  "/etc/tls/jwt-ec.pem"

enum configuration_option {
    OPTION_CONFIG_FILE,
    OPTION_ENVIRONMENT,
    OPTION_VERIFY,
    OPTION_SEVERAL_URLS,
    OPTION_REPEATED_URLS,
    OPTION_UNIX_SOCKET,
    OPTION_PEER_AUTO_TLS,
    CONFIGURATION_OPTIONS
};

extern const char *const configuration_options[CONFIGURATION_OPTIONS];

struct configuration {
    struct position at;
    bool is_random;   /* the seed picks options and flags */
    uint32_t options; /* a set of enum configuration_option */
};

static inline bool configuration_has(const struct configuration *c,
                                     enum configuration_option option)
{
    return (c->options & 1U << option) != 0;
}

/* Appends the names of the options, separated by commas. */
void configuration_write(const struct configuration *c, struct buf *out);

#endif

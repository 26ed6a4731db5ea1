/* The private keys with which members sign authentication tokens. */
#include "certificates/certificates.h"
#include "impl.h"

void member_give_token_key(const struct member *m, const char *auth_token)
{
    struct cluster *cluster = m->cluster;
    bool is_rsa = strstr(auth_token, TOKEN_KEY_RSA) != NULL;
    if (!is_rsa && strstr(auth_token, TOKEN_KEY_EC) == NULL) {
        return;
    }
    const struct key_owner owner = {"tokens", engine_rng(cluster->platform->engine, "jwt-key", 0)};
    struct buf text = {.mem = cluster->mem};
    (is_rsa ? rsa_key_write : key_write)(&owner, &text);
    const char *name = strrchr(is_rsa ? TOKEN_KEY_RSA : TOKEN_KEY_EC, '/') + 1;
    (void)platform_give_file(cluster->platform, m->host, name, buf_slice(&text), false);
    buf_fini(&text);
}

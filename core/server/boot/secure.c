/* Opens the certificate files that the flags name: one configuration for clients, one for other
 * members. */
#include "base/fmt.h"
#include "base/probe.h"
#include "boot/boot.h"

/* Returns the first URL with https; NULL if there is none. */
static const struct url *first_secure(const struct config_urls *urls)
{
    for (size_t i = 0; i < urls->count; i++) {
        if (urls->url[i].secure) {
            return &urls->url[i];
        }
    }
    return NULL;
}

static bool given(const char *text)
{
    return text != NULL && text[0] != '\0';
}

/* Adds the settings that clients and members share. */
static int open_files(struct server *server, struct env_tls_options options, struct env_tls **tls,
                      char *why, size_t why_size)
{
    options.cipher_suites = server->config.cipher_suites;
    options.version_min = server->config.tls_min;
    options.version_max = server->config.tls_max;
    options.self_signed_years = server->config.self_signed_years;
    return env_tls_new(server->env, &options, tls, why, why_size);
}

/* Warns of each URL on which a restriction has no effect, because no certificate is asked for. */
static void warn_of_open_urls(struct server *server, const struct config_urls *urls,
                              const struct env_tls_options *options)
{
    bool asks = options->client_auth || given(options->ca_file);
    bool restricts = asks || given(options->allowed_cn) || given(options->allowed_hostname) ||
                     given(options->crl_file);
    for (size_t i = 0; i < urls->count && restricts; i++) {
        if (!urls->url[i].secure || !asks) {
            LOG(server->env, WARN,
                "a URL admits connections without a certificate; checks of certificates need https "
                "and a trusted CA file",
                log_slice("url", urls->text[i]));
        }
    }
}

/* Reads the certificate files. `self` is the directory for a self-signed certificate, which is
 * created if it is missing; NULL: there is none. */
static int open_one(struct server *server, const struct config_urls *urls,
                    struct env_tls_options options, const char *self, struct env_tls **tls,
                    char *why, size_t why_size)
{
    const char *hosts[MEMBER_URLS_MAX];
    const struct url *secure = first_secure(urls);
    char dir[1024];
    if (self != NULL && secure != NULL && !given(options.cert_file)) {
        for (size_t i = 0; i < urls->count; i++) {
            hosts[i] = urls->url[i].local ? "localhost" : urls->url[i].host;
        }
        fmt(dir, sizeof(dir), "%s/fixtures/%s", server->config.data_dir, self);
        options.self_signed_dir = dir;
        options.hosts = hosts;
        options.host_count = urls->count;
    } else if (secure != NULL && !given(options.cert_file) && !given(options.key_file)) {
        char where[HOST_PORT_MAX];
        host_port_format(where, sizeof(where), secure->host, secure->port);
        fmt(why, why_size, "cannot listen on TLS for %s: KeyFile and CertFile are not presented",
            where);
        return ERR_INVALID;
    } else if (secure == NULL && given(options.cert_file)) {
        LOG(server->env, WARN, "a certificate is given, but no URL to listen on has https",
            log_str("certificate", options.cert_file));
    }
    return open_files(server, options, tls, why, why_size);
}

/* Returns the error for a flag that requires certificates, although no URL can ask for one; NULL if
 * there is no such flag. */
static const char *unenforceable_flag(const struct server_config *config)
{
    const bool has_secure_client_url =
        first_secure(&config->listen_client) != NULL || first_secure(&config->listen_http) != NULL;
    if (config->client_tls.client_auth && !has_secure_client_url) {
        return "--client-cert-auth cannot be enforced, because no client URL has https; use https "
               "in --listen-client-urls, or remove the flag";
    }
    if (config->peer_tls.client_auth && first_secure(&config->listen_peer) == NULL) {
        return "--peer-client-cert-auth cannot be enforced, because no peer URL has https; use "
               "https in --listen-peer-urls, or remove the flag";
    }
    return NULL;
}

bool secure_open(struct server *server)
{
    const struct server_config *config = &server->config;
    struct env_tls_options peers = config->peer_tls;
    char why[640];
    if (unenforceable_flag(config) != NULL) {
        server_fatal(server, unenforceable_flag(config));
        return false;
    }
    peers.check_address = !config->peer_skip_address;
    /* A member without https in its own URLs may still have to connect to a member that has it. */
    int rv = open_one(server, &config->listen_peer, peers, config->peer_auto_tls ? "peer" : NULL,
                      &server->peer_port_tls, why, sizeof(why));
    server->peer_tls = server->peer_port_tls;
    if (rv == 0 && (given(config->dial_cert_file) || given(config->dial_key_file))) {
        peers.cert_file = config->dial_cert_file;
        peers.key_file = config->dial_key_file;
        rv = open_files(server, peers, &server->peer_tls, why, sizeof(why));
    }
    warn_of_open_urls(server, &config->listen_peer, &config->peer_tls);
    warn_of_open_urls(server, &config->listen_client, &config->client_tls);
    warn_of_open_urls(server, &config->listen_http, &config->client_tls);
    if (rv == ERR_UNIMPLEMENTED && first_secure(&config->listen_peer) == NULL) {
        rv = 0;
    }
    const struct config_urls *clients = &config->listen_client;
    clients = first_secure(clients) != NULL ? clients : &config->listen_http;
    clients = first_secure(clients) != NULL ? clients : &config->listen_metrics;
    if (rv == 0 && first_secure(clients) != NULL) {
        rv =
            open_one(server, clients, config->client_tls, config->client_auto_tls ? "client" : NULL,
                     &server->client_tls, why, sizeof(why));
    }
    if (rv != 0) {
        PROBE("server.tls_refused");
        server_fatal(server, why);
    }
    return rv == 0;
}

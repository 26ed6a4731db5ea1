/* The functions that a world implements. Only `core/uv`, `sim/platform/simulated/host` and
 * `core/env` may include this file.
 *
 * Each function corresponds to the one of the same name in env.h, which has already checked the
 * arguments. */
#ifndef ENV_OPS_H
#define ENV_OPS_H

#include "env/env.h"
#include "env/signer.h"

struct env_ops {
    int64_t (*now_ns)(struct env *env);
    int64_t (*wall_ns)(struct env *env);
    void (*timer_set)(struct env *env, struct env_timer *timer, int64_t deadline_ns);
    void (*timer_stop)(struct env *env, struct env_timer *timer);
    void (*at_turn_end)(struct env *env, void (*end)(void *data), void *data);
    struct rng (*random)(struct env *env, const char *purpose);
    void (*secret)(struct env *env, uint8_t *bytes, size_t len);

    int (*signer_new)(struct env *env, const struct env_signer_options *options,
                      struct env_signer **signer, char *why, size_t why_size);
    int (*sign)(struct env *env, const struct env_signer *signer, struct slice text,
                struct buf *signature);
    bool (*verify)(struct env *env, const struct env_signer *signer, struct slice text,
                   struct slice signature);
    int (*tls_new)(struct env *env, const struct env_tls_options *options, struct env_tls **tls,
                   char *why, size_t why_size);
    int (*listen)(struct env *env, struct env_listener *listener, const char *host, uint16_t port);
    void (*listener_close)(struct env *env, struct env_listener *listener);
    void (*stream_connect)(struct env *env, struct env_stream *stream, const char *host,
                           uint16_t port);
    void (*stream_secure)(struct env *env, struct env_stream *stream, struct env_tls *tls,
                          const char *host);
    void (*stream_accept)(struct env *env, struct env_incoming *incoming,
                          struct env_stream *stream);
    void (*stream_write)(struct env *env, struct env_stream *stream, struct slice bytes);
    size_t (*stream_queued)(struct env *env, const struct env_stream *stream);
    const char *(*stream_peer_name)(struct env *env, const struct env_stream *stream);
    void (*stream_read)(struct env *env, struct env_stream *stream, bool on);
    void (*stream_end)(struct env *env, struct env_stream *stream);
    void (*stream_close)(struct env *env, struct env_stream *stream);
    void (*link_connect)(struct env *env, struct env_link *link, const char *host, uint16_t port);
    void (*link_accept)(struct env *env, struct env_incoming *incoming, struct env_link *link);
    int (*link_send)(struct env *env, struct env_link *link, struct slice record);
    size_t (*link_queued)(struct env *env, const struct env_link *link);
    void (*link_close)(struct env *env, struct env_link *link);
    void (*resolve)(struct env *env, struct env_resolve *resolve, const char *host);
    void (*resolve_cancel)(struct env *env, struct env_resolve *resolve);
    void (*find_services)(struct env *env, struct env_services *services, const char *name);
    void (*find_services_cancel)(struct env *env, struct env_services *services);
    void (*work)(struct env *env, struct env_work *work, void (*run)(void *bytes),
                 const void *bytes, size_t size);
    void (*work_cancel)(struct env *env, struct env_work *work);

    size_t (*open_max)(struct env *env);
    void (*usage)(struct env *env, struct env_usage *usage);

    void (*disk_open)(struct env *env, struct env_disk_req *req, struct env_file *file,
                      const char *path, unsigned flags);
    void (*disk_write)(struct env *env, struct env_disk_req *req, struct env_file *file,
                       uint64_t offset, const struct slice *bytes, size_t count);
    void (*disk_read)(struct env *env, struct env_disk_req *req, struct env_file *file,
                      uint64_t offset, uint8_t *into, size_t len);
    void (*disk_sync)(struct env *env, struct env_disk_req *req, struct env_file *file);
    void (*disk_write_sync)(struct env *env, struct env_disk_req *req, struct env_file *file,
                            uint64_t offset, const struct slice *bytes, size_t count);
    void (*disk_allocate)(struct env *env, struct env_disk_req *req, struct env_file *file,
                          uint64_t offset, uint64_t len);
    void (*disk_truncate)(struct env *env, struct env_disk_req *req, struct env_file *file,
                          uint64_t size);
    void (*disk_close)(struct env *env, struct env_disk_req *req, struct env_file *file);
    void (*disk_rename)(struct env *env, struct env_disk_req *req, const char *from,
                        const char *to);
    void (*disk_remove)(struct env *env, struct env_disk_req *req, const char *path);
    void (*disk_make_dir)(struct env *env, struct env_disk_req *req, const char *path);
    void (*disk_sync_dir)(struct env *env, struct env_disk_req *req, const char *path);
    void (*disk_list)(struct env *env, struct env_disk_req *req, const char *path);
    void (*disk_stat)(struct env *env, struct env_disk_req *req, const char *path);
    void (*disk_look)(struct env *env, struct env_disk_req *req, const char *path);
    void (*disk_space)(struct env *env, struct env_disk_req *req, const char *path);
    void (*disk_lock)(struct env *env, struct env_disk_req *req, const char *path);

    void (*log)(struct env *env, const struct log_line *line);
    void (*print)(struct env *env, enum env_output to, struct slice text);
    bool (*is_terminal)(struct env *env, enum env_output to);
    void (*read_input)(struct env *env, struct env_input *input);
    int (*run)(struct env *env, struct env_command *command, const char *const *args,
               size_t arg_count, const struct env_var *vars, size_t var_count);
    void (*hide_input)(struct env *env, bool hide);
    void (*at_stop)(struct env *env, void (*stop)(void *data, int signal), void *data);
    void (*tell_state)(struct env *env, enum env_state state);
    void (*exit)(struct env *env, int code, bool clean);
};

#endif

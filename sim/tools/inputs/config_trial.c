#include "inputs/config_trial.h"

#include <stdlib.h>

#include "base/macros.h"
#include "base/text.h"
#include "scenario/encoding.h"
#include "scenario/etcd_resolver.h"
#include "simulated/simulated.h"

#define EXIT_TEXT_MAX 400

#define OWN_LOG       "log-outputs: [stderr]\nenable-log-rotation: false\n"
/* These replace all keys whose values work only on the user's machine, or with its peers. */
#define OWN_MACHINE                                                                                \
    OWN_LOG "logger: zap\nlog-format: json\nname: a\ndata-dir: data\nwal-dir:\n"                   \
            "listen-client-urls: http://127.0.0.1:2379\nlisten-peer-urls: http://127.0.0.1:2380\n" \
            "listen-client-http-urls:\nlisten-metrics-urls:\nsocket-options:\n"                    \
            "client-transport-security:\npeer-transport-security:\n"                               \
            "initial-advertise-peer-urls: http://127.0.0.1:2380\n"                                 \
            "initial-cluster: a=http://127.0.0.1:2380\ninitial-cluster-state: new\n"               \
            "discovery:\ndiscovery-srv:\ndiscovery-config:\nproxy: 'off'\n"

/* Returns the text from the end of `start` to `end`, or to the end of its line; NULL: none. */
static const char *between(const char *output, const char *start, const char *end, struct mem *mem)
{
    const char *at = strstr(output, start);
    if (at == NULL) {
        return NULL;
    }
    at += strlen(start);
    const struct slice line = slice_of(at, strcspn(at, "\n"));
    const ptrdiff_t len = text_find(line, end);
    return mem_strdup(mem, at, len >= 0 ? (size_t)len : line.len);
}

/* Returns the field `error` of the line of zap whose message ends like this; NULL: there is none.
 */
static const char *logged_error(const char *output, const char *message, struct mem *mem)
{
    const char *line = between(output, text_printf(mem, "%s\",\"error\":\"", message), "\"}", mem);
    if (line == NULL) {
        return NULL;
    }
    const char *error = between(line, "", "\",\"stacktrace\":", mem);
    return scenario_replace(mem, scenario_replace(mem, error, "\\\"", "\""), "\\n", " ");
}

/* Returns the error with which etcd has exited while it read its file; NULL: there is none. */
static const char *error_in_reading(const char *output, struct mem *mem)
{
    const char *error = between(output, "error verifying flags, ", ". See 'etcd --help'", mem);
    error = error != NULL ? error : logged_error(output, "failed to verify flags", mem);
    if (error != NULL) {
        return error;
    }
    if (strstr(output, "configFromFile(") != NULL) {
        return between(output, "panic: ", "\n", mem);
    }
    return between(output, "unexpected error setting up ", "\n", mem);
}

/* Likewise while it started its server. etcd calls most of these errors a failed discovery. A
 * runtime error of Go, such as a division by zero, does not depend on the machine either. */
static const char *error_in_starting(const char *output, struct mem *mem)
{
    const char *error = logged_error(output, "discovery failed", mem);
    error = error != NULL ? error : logged_error(output, "failed to start etcd", mem);
    const char *panic = between(output, "panic: runtime error: ", "\n", mem);
    return error != NULL || panic == NULL ? error
                                          : text_printf(mem, "panic: runtime error: %s", panic);
}

/* `code` is an exit code, or minus the number of a signal. */
static void describe_exit(int code, struct slice output, struct buf *why)
{
    const char *panic = between(text_copy_slice(why->mem, output), "panic: ", "\n", why->mem);
    struct slice last = slice_str("");
    for (output = text_trim(output); output.len > 0;) {
        last = text_line(&output);
    }
    last = panic != NULL ? slice_str(panic) : last;
    buf_printf(why, "in the simulator, it exits with %s %d: ", code < 0 ? "signal" : "code",
               abs(code));
    text_printable(why, slice_of(last.ptr, MIN(last.len, EXIT_TEXT_MAX)));
}

static enum config_trial start(const struct target *server, struct slice text,
                               const char *(*error_of)(const char *output, struct mem *mem),
                               struct buf *why)
{
    struct buf output = {.mem = why->mem};
    const int code = simulated_start_etcd(server->path, text, &output);
    buf_clear(why);
    if (code == TARGET_CANNOT_RUN) {
        struct slice lines = buf_slice(&output);
        buf_add_slice(why, slice_cut(&lines, '\n'));
        return CONFIG_UNTRIED;
    }
    if (code == ERR_TIMEOUT) {
        return CONFIG_ACCEPTED;
    }
    const char *error = error_of(buf_cstr(&output), why->mem);
    if (error == NULL) {
        describe_exit(code, buf_slice(&output), why);
        return CONFIG_DOUBTFUL;
    }
    text_printable(why, slice_str(error));
    return CONFIG_REFUSED;
}

static bool is_marker(struct slice line, const char *marker)
{
    return slice_starts_with(line, marker) && slice_eq_str(text_word(&line), marker);
}

/* Returns the first document of the file with other values for these keys. It becomes the value of
 * a merge key, because a file in the form of JSON cannot simply be continued. */
static struct slice overridden(struct slice text, const char *keys, struct mem *mem)
{
    struct buf out = {.mem = mem};
    struct buf decoded = {.mem = mem};
    bool has_begun = false;
    text = text_decode_piece(&(struct text_stream){0}, text, &decoded);
    buf_add_str(&out, "<<:\n");
    while (text.len > 0) {
        struct slice line = text_line(&text);
        if (is_marker(line, "...") || (has_begun && is_marker(line, "---"))) {
            break;
        }
        if (!has_begun && slice_starts_with(line, "%")) {
            continue;
        }
        line = is_marker(line, "---") ? slice_from(line, strlen("---")) : line;
        has_begun |= text_trim(line).len > 0 && !slice_starts_with(text_trim(line), "#");
        buf_printf(&out, " %.*s\n", (int)line.len, (const char *)line.ptr);
    }
    buf_add_str(&out, keys);
    return has_begun ? buf_slice(&out) : slice_str(keys);
}

/* etcd opens its log while it reads the file, and checks most values only after that. */
static enum config_trial try_reading(const struct target *server, struct slice text,
                                     struct buf *why)
{
    const enum config_trial trial = start(server, text, error_in_reading, why);
    const bool is_about_log = strstr(buf_cstr(why), "open sink") != NULL ||
                              strstr(buf_cstr(why), "can't find journal") != NULL;
    return trial == CONFIG_REFUSED && is_about_log
               ? start(server, overridden(text, OWN_LOG, why->mem), error_in_reading, why)
               : trial;
}

/* Some values, such as a retention or a cipher suite, are checked only when the server starts. */
static enum config_trial try_starting(const struct target *server, struct slice text,
                                      struct buf *why)
{
    struct flag_list keys;
    (void)flag_file_keys(text, why->mem, &keys);
    const char *token = flag_value_or(&keys, "auth-token", "");
    const char *own = OWN_MACHINE;
    if (strstr(token, "-key=") != NULL) {
        /* The key files of a JWT are on the user's machine. With their options renamed, etcd checks
         * the other options, and then exits for the lack of a key. */
        token = scenario_replace(why->mem, token, "-key=", "-key-unread=");
        own = text_printf(why->mem, OWN_MACHINE "auth-token: '%s'\n",
                          scenario_replace(why->mem, token, "'", "''"));
        const enum config_trial trial =
            start(server, overridden(text, own, why->mem), error_in_starting, why);
        if (trial == CONFIG_REFUSED && strstr(buf_cstr(why), "missing key data") == NULL) {
            return trial;
        }
        own = OWN_MACHINE "auth-token: simple\n";
    }
    return start(server, overridden(text, own, why->mem), error_in_starting, why);
}

enum config_trial config_try(const struct target *server, struct slice text, struct buf *why)
{
    struct buf error = {.mem = why->mem};
    enum config_trial trial = try_reading(server, text, &error);
    /* With the file's own addresses and directories, etcd may well exit after it has read them. */
    if (trial == CONFIG_ACCEPTED || trial == CONFIG_DOUBTFUL) {
        trial = try_starting(server, text, &error);
    }
    buf_add_slice(why, buf_slice(&error));
    return trial;
}

/* No setting takes a list of lists. The second line keeps etcd from starting. */
bool config_has_key(const struct target *server, const char *key, struct mem *mem)
{
    struct buf why = {.mem = mem};
    const char *text = text_printf(mem, "%s: [[]]\nheartbeat-interval: 0\n", key);
    return try_reading(server, slice_str(text), &why) == CONFIG_REFUSED &&
           strstr(buf_cstr(&why), "cannot unmarshal") != NULL;
}

/* The page /config/local/log, which changes the log level of the running member. */
#include "auth/access.h"
#include "base/json.h"
#include "base/json_read.h"
#include "http/http.h"

/* The names of log levels in etcd 3.4, which are those of its old logger. */
static const struct {
    const char *name;
    const char *number;
    enum log_level level;
} levels[] = {
    {"CRITICAL", "C", LOG_ERROR}, {"ERROR", "0", LOG_ERROR}, {"WARNING", "1", LOG_WARN},
    {"NOTICE", "2", LOG_INFO},    {"INFO", "3", LOG_INFO},   {"DEBUG", "4", LOG_DEBUG},
    {"TRACE", "5", LOG_DEBUG},
};

#define LEVELS (sizeof(levels) / sizeof(levels[0]))

static void to_upper(struct buf *text)
{
    for (size_t i = 0; i < text->len; i++) {
        uint8_t c = text->ptr[i];
        text->ptr[i] = c >= 'a' && c <= 'z' ? (uint8_t)(c - 'a' + 'A') : c;
    }
}

/* Appends the value of the key "Level", written in upper or lower case. Returns ERR_PROTO if the
 * body is not an object, or the value is not a string. */
static int read_level(struct slice body, struct buf *level)
{
    struct json_reader r;
    struct buf key;
    buf_init(&key, level->mem);
    json_reader_init(&r, body);
    int rv = json_next(&r) == JSON_OBJECT ? 0 : ERR_PROTO;
    while (rv == 0 && json_next(&r) == JSON_KEY) {
        buf_clear(&key);
        rv = json_text(&r, &key);
        to_upper(&key);
        if (rv == 0 && slice_eq_str(buf_slice(&key), "LEVEL")) {
            buf_clear(level);
            rv = json_next(&r) == JSON_STRING ? json_text(&r, level) : ERR_PROTO;
        } else if (rv == 0) {
            rv = json_skip(&r);
        }
    }
    buf_fini(&key);
    return rv == 0 && r.token == JSON_OBJECT_END ? 0 : ERR_PROTO;
}

static void refuse(struct http_exchange *exchange, const struct http_field *fields,
                   size_t field_count, const char *why, struct buf *level)
{
    struct buf body;
    struct json json;
    buf_init(&body, level->mem);
    buf_printf(&body, "%s%s", why, buf_cstr(level));
    json_init(&json, level);
    buf_clear(level);
    json_object(&json);
    json_key(&json, "message");
    json_str(&json, buf_slice(&body));
    json_object_end(&json);
    const struct http_answer answer = {.status = 400,
                                       .content_type = "application/json",
                                       .fields = fields,
                                       .field_count = field_count,
                                       .body = buf_slice(level)};
    http_answer(exchange, &answer);
    buf_fini(&body);
}

bool page_log_level(struct server *server, struct http_exchange *exchange,
                    const struct http_request *request, const struct http_field *fields,
                    size_t field_count)
{
    if (!slice_eq_str(request->path, "/config/local/log")) {
        return false;
    }
    if (!slice_eq_str(request->method, "PUT")) {
        http_answer_not_allowed(exchange, "PUT", fields, field_count);
        return true;
    }
    int rv = access_page(server, exchange, request);
    if (rv != 0) {
        http_answer_error(exchange, 401, err_text(rv), fields, field_count);
        return true;
    }
    struct buf given;
    struct buf name;
    buf_init(&given, server->env->mem);
    buf_init(&name, server->env->mem);
    rv = read_level(request->body, &given);
    buf_add_slice(&name, buf_slice(&given));
    to_upper(&name);
    size_t i = 0;
    while (i < LEVELS && !slice_eq_str(buf_slice(&name), levels[i].name) &&
           !slice_eq_str(buf_slice(&name), levels[i].number) &&
           !(name.len == 1 && name.ptr[0] == (uint8_t)levels[i].name[0])) {
        i++;
    }
    if (rv != 0) {
        buf_clear(&given);
        refuse(exchange, fields, field_count, "Invalid json body", &given);
    } else if (i == LEVELS) {
        refuse(exchange, fields, field_count, "Invalid log level ", &given);
    } else {
        const struct http_answer answer = {
            .status = 204, .fields = fields, .field_count = field_count};
        LOG(server->env, INFO, "the log level was changed",
            log_str("level", log_level_name(levels[i].level)));
        server->env->log_level = levels[i].level;
        http_answer(exchange, &answer);
    }
    buf_fini(&given);
    buf_fini(&name);
    return true;
}

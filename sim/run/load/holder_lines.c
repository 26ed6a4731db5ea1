#include "holder_lines.h"

void holder_say(struct holder_lines *lines, const char *format, ...)
{
    struct buf line = {.mem = lines->env->mem};
    va_list args;
    va_start(args, format);
    buf_vprintf(&line, format, args);
    va_end(args);
    buf_add_u8(&line, '\n');
    env_print(lines->env, ENV_STDOUT, buf_slice(&line));
    buf_fini(&line);
}

void holder_say_call(struct holder_lines *lines, const char *kind, const char *key)
{
    lines->waiting = true;
    holder_say(lines, "call %llu %s %s ", (unsigned long long)++lines->requests, kind, key);
}

void holder_say_done(struct holder_lines *lines, enum load_outcome outcome, const char *error)
{
    if (lines->waiting) {
        lines->waiting = false;
        holder_say(lines, "done %llu %s 0 0 0 0 0 %s", (unsigned long long)lines->requests,
                   load_outcome_name(outcome), error);
    }
}

void holder_say_result(struct holder_lines *lines, struct client_call *call)
{
    if (call->response != NULL) {
        holder_say_done(lines, LOAD_OK, "");
    } else {
        holder_say_done(lines, load_outcome_of(buf_slice(&call->text)), buf_cstr(&call->text));
    }
}

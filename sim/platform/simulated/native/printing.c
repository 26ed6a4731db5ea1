/* What a program prints: the output of its node, and lines of the trace. */
#include "base/turn.h"
#include "impl.h"
#include "secrets/secrets.h"

#define LINE_MAX_LEN 4096  /* the rest of a member's line is not traced */
#define PIECE_LEN    65536 /* a longer line of an application is passed on in pieces */

static void end_line(struct native *native, struct buf *line)
{
    struct engine *engine = world_engine(host_world(node_host(native->node)));
    struct turn *turn = turn_enter(NULL);
    secrets_find_in_output(buf_cstr(line));
    engine_trace(engine, node_number(native->node), "log", "%s", buf_cstr(line));
    refusals_note_line(native, buf_slice(line));
    turn_leave(turn);
    if (native->program->user_files != NULL) {
        buf_add_u8(line, '\n');
        env_print(native->env, ENV_STDOUT, buf_slice(line));
    }
    buf_clear(line);
}

void printing_add(struct native *native, enum env_output to, struct slice text)
{
    struct buf *line = &native->line[to];
    if (native->reader != NULL && to == ENV_STDOUT) {
        native->reader(native->reader_data, text);
        return;
    }
    if (native->program->user_files == NULL) {
        env_print(native->env, to, text);
        if (!engine_traced(world_engine(host_world(node_host(native->node))))) {
            return;
        }
    }
    for (size_t i = 0; i < text.len; i++) {
        if (text.ptr[i] == '\n') {
            end_line(native, line);
        } else if (native->program->user_files != NULL) {
            if (line->len == PIECE_LEN) {
                end_line(native, line);
            }
            buf_add_u8(line, text.ptr[i]);
        } else if (line->len < LINE_MAX_LEN) {
            buf_add_u8(line, text.ptr[i]);
        }
    }
}

void printing_end(struct native *native)
{
    for (enum env_output to = ENV_STDOUT; to <= ENV_STDERR; to++) {
        if (native->line[to].len > 0) {
            end_line(native, &native->line[to]);
        }
    }
}

struct slice native_unfinished_line(struct node *node, enum env_output to)
{
    const struct native *native = node_attached(node);
    return native != NULL ? buf_slice(&native->line[to]) : slice_str("");
}

void native_open_pipes(struct node *node, native_reader *reader, void *data)
{
    struct native *native = node_attached(node);
    native->reader = reader;
    native->reader_data = data;
}

static void post_input(struct env *env, void *data)
{
    const struct slice *bytes = data;
    memcpy(native_post(node_attached(node_of(env)), STUB_TYPED, bytes->len)->payload, bytes->ptr,
           bytes->len);
}

void native_write_input(struct node *node, struct slice bytes)
{
    node_call(node, post_input, &bytes);
}

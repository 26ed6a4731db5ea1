/* Passes on what the stub reports about an application: written reports, and the places of crashes.
 */
#include "base/turn.h"
#include "impl.h"
#include "symbols/symbols.h"

#define CALLERS_MAX 3

static const char *function_at(const char *path, uint64_t address)
{
    const struct symbols *symbols = symbols_of(path);
    return symbols != NULL ? symbols_name(symbols, address) : NULL;
}

/* Returns the file that is mapped at the place, and sets *base to its first address. */
static struct slice file_at(const struct stub_crash *crash, uint64_t *base)
{
    struct slice rest = slice_of(crash->maps, sizeof(crash->maps));
    struct slice file = slice_str("");
    while (rest.len > 0) {
        struct slice line = slice_cut(&rest, '\n');
        uint64_t from = 0;
        uint64_t to = 0;
        ptrdiff_t path = -1;
        if (slice_hex_to_u64(slice_cut(&line, '-'), &from) != 0 ||
            slice_hex_to_u64(slice_cut(&line, ' '), &to) != 0 ||
            (path = slice_find(line, '/')) < 0) {
            continue;
        }
        if (!slice_eq(file, slice_from(line, (size_t)path))) {
            file = slice_from(line, (size_t)path);
            *base = from;
        }
        if (crash->place >= from && crash->place < to) {
            return file;
        }
    }
    return slice_str("");
}

/* The stack is searched and not unwound, so it may name a function that has returned. */
static void add_callers(const char *program, const struct stub_crash *crash, struct buf *out)
{
    const char *last = "";
    size_t count = 0;
    /* In a function that has made a call, the link register points into that function itself. */
    bool is_leaf = function_at(program, crash->link - crash->running.base) !=
                   function_at(program, crash->place - crash->running.base);
    for (size_t i = is_leaf ? 0 : 1; i <= sizeof(crash->stack) / sizeof(crash->stack[0]) &&
                                     count < CALLERS_MAX && strcmp(last, "main") != 0;
         i++) {
        uint64_t address = (i == 0 ? crash->link : crash->stack[i - 1]) - crash->running.base;
        const char *name = function_at(program, address - 1);
        /* The address at which a function begins is a pointer to it. */
        if (name != NULL && name != last && strcmp(name, "_start") != 0 &&
            function_at(program, address) == name) {
            buf_printf(out, "%s%s", count++ == 0 ? "; on its stack: " : ", ", name);
            last = name;
        }
    }
}

static void describe_crash(const struct native_program *program, const struct stub_crash *crash,
                           struct buf *out)
{
    const struct stub_program *running = program_running(program, &crash->running);
    const char *own = running->path;
    struct buf file = {.mem = out->mem};
    uint64_t base = 0;
    buf_add_slice(&file, file_at(crash, &base));
    const char *path = buf_cstr(&file);
    const char *title = path;
    if (strcmp(path, own) == 0 || slice_starts_with(slice_str(path), "/memfd:" CODE_FILE_NAME) ||
        function_at(own, crash->place - crash->running.base) != NULL) {
        path = own;
        title = program_title(running);
        base = crash->running.base;
    }
    const char *function = function_at(path, crash->place - base);
    const char *name = strrchr(title, '/') != NULL ? strrchr(title, '/') + 1 : title;
    buf_printf(out, "%s\n", !crash->is_fault ? "" : function != NULL ? function : name);
    if (*name == '\0') {
        buf_printf(out, "at the address 0x%llx", (unsigned long long)crash->place);
    } else {
        buf_printf(out, "%s%s%sat %s+0x%llx", function != NULL ? "in " : "",
                   function != NULL ? function : "", function != NULL ? ", " : "", name,
                   (unsigned long long)(crash->place - base));
    }
    add_callers(own, crash, out);
    buf_fini(&file);
}

void reports_receive(struct native *native, const struct stub_message *message)
{
    const struct native_options *options = &native->program->options;
    struct turn *turn = turn_enter(NULL);
    if (message->kind == STUB_REPORT && options->reported != NULL) {
        options->reported(native->node, message->args[0] != 0, (int)message->args[1],
                          slice_of(message->payload, message->len), options->data);
    } else if (message->kind == STUB_CHILD_FAILED && options->failed != NULL) {
        options->failed(native->node, message->args[1] != 0, message->args[2] != 0,
                        (int)message->args[0], options->data);
    } else if (message->kind == STUB_DETACHED && options->detached != NULL) {
        options->detached(native->node, (int)message->args[0], options->data);
    } else if (message->kind == STUB_INPUT_MISSED) {
        if (options->missed_input != NULL) {
            options->missed_input(slice_of(message->payload, message->len), options->data);
        }
    } else if (options->stopped != NULL && message->len == 0) {
        options->stopped(native->node, (int)message->args[1], (int)message->args[0], options->data);
    } else if (options->crashed != NULL && message->len == sizeof(struct stub_crash)) {
        struct buf text = {.mem = native->env->mem};
        describe_crash(native->program, (const struct stub_crash *)message->payload, &text);
        options->crashed(native->node, (int)-message->args[0], buf_slice(&text), options->data);
        buf_fini(&text);
    }
    turn_leave(turn);
}

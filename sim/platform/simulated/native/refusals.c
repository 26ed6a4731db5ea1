/* Lists what the simulated kernel has refused, for the notes of the run and for fault/lacks.h. */
#include "base/macros.h"
#include "base/text.h"
#include "base/turn.h"
#include "impl.h"

#define LIST_BYTES 1024 /* further names are left out */
#define MORE       "and more"

static bool is_listed(struct slice list, const char *name)
{
    while (list.len > 0) {
        if (slice_eq_str(text_trim(slice_cut(&list, ',')), name)) {
            return true;
        }
    }
    return false;
}

static void add_to_list(const struct native_program *program, enum stub_refusal_kind kind,
                        const char *name)
{
    struct kernel_refusals *all = program->options.refusals;
    if (all == NULL) {
        return;
    }
    struct buf *const lists[] = {[STUB_REFUSED_CALL] = &all->absent_calls,
                                 [STUB_REFUSED_FEATURE] = &all->features,
                                 [STUB_REFUSED_PROBE] = &all->probes};
    struct buf *list = lists[kind];
    struct buf shown = {.mem = program->mem};
    text_printable(&shown, slice_str(name));
    if (!is_listed(buf_slice(list), buf_cstr(&shown)) && !is_listed(buf_slice(list), MORE)) {
        buf_printf(list, "%s%s", text_comma(list->len),
                   list->len < LIST_BYTES ? buf_cstr(&shown) : MORE);
    }
    buf_fini(&shown);
}

struct lacks *native_lacks(const struct native *native)
{
    const struct kernel_refusals *all = native->program->options.refusals;
    return all != NULL && native_is_application(native) ? all->lacks : NULL;
}

static int64_t now_ns(const struct native *native)
{
    return world_engine(host_world(node_host(native->node)))->now_ns;
}

void refusals_note_request(struct native *native, const struct lack *lack, bool is_deliberate)
{
    if (native_lacks(native) != NULL) {
        native->last_lack = *lack;
        native->last_lack.is_beside_member = stand_in_member(native) != NULL;
        lacks_ask(native_lacks(native), &native->last_lack);
        native->is_after_lack = is_deliberate && !is_usual_probe(lack->name);
    }
}

/* A search of PATH tries other directories before the one that has the program. */
static void forget_search(struct lacks *lacks, const char *last_part)
{
    for (size_t i = lacks->asked.count; i-- > 0;) {
        const struct lack *lack = lacks->asked.items[i];
        const char *slash = lack->kind == LACK_IMAGE_FILE ? strrchr(lack->name, '/') : NULL;
        if (slash != NULL && strcmp(slash, last_part) == 0) {
            lacks_forget(lacks, lack);
        }
    }
}

void refusals_note_exec(struct native *native, const char *path)
{
    struct lacks *lacks = native_lacks(native);
    const char *slash = strrchr(path, '/');
    if (lacks != NULL && slash != NULL) {
        forget_search(lacks, slash);
    }
    if (lacks != NULL && !lacks->has_server && slash != NULL && native->installation != NULL &&
        installed_files_refuse(native->installation->files, slash + 1)) {
        const struct lack lack = lack_of(LACK_TOOL, slash + 1, 0);
        (void)lacks_meet(lacks, &lack, node_name(native->node), now_ns(native));
    }
}

void refusals_note_message(struct native *native, const struct stub_message *message)
{
    switch (message->kind) {
    case STUB_LISTEN:
        if (native_lacks(native) != NULL) {
            native_lacks(native)->has_server = true;
        }
        break;
    case STUB_CONNECT:
    case STUB_WRITE:
    case STUB_DATAGRAM:
    case STUB_EXEC:
    case STUB_FILE_OPEN:
    case STUB_FILE_ACCESS: native->is_after_lack = false; break;
    case STUB_FILE_STAT: native->is_after_lack &= message->len <= 1; break; /* fstat has no path */
    default: break;
    }
}

void refusals_note_line(struct native *native, struct slice line)
{
    if (native_lacks(native) != NULL) {
        lacks_read_line(native_lacks(native), line, node_name(native->node), now_ns(native));
    }
}

void refusals_note_exit(struct native *native, int code)
{
    struct lacks *lacks = native_lacks(native);
    if (lacks == NULL) {
        return;
    }
    struct turn *turn = turn_enter(NULL);
    if (code > 0 && native->is_after_lack) {
        (void)lacks_meet(lacks, &native->last_lack, node_name(native->node), now_ns(native));
    }
    lacks_note_exit(lacks, node_name(native->node), now_ns(native));
    turn_leave(turn);
}

void refusals_add(struct native *native, const struct stub_refusal *refusal, const char *name)
{
    if (slice_starts_with(slice_str(name), STUB_OF_SERVER) && native_lacks(native) != NULL) {
        const struct lack of_server = lack_of(LACK_OF_MEMBER, name + strlen(STUB_OF_SERVER), 0);
        lacks_meet(native_lacks(native), &of_server, NULL, now_ns(native))->is_lasting = true;
        return;
    }
    const enum lack_kind of_call = refusal->kind == STUB_REFUSED_PROBE ? LACK_PROBE : LACK_FEATURE;
    const bool is_file = *name == '/';
    const struct lack lack = lack_of(is_file ? LACK_KERNEL_FILE : of_call, name, refusal->error);
    add_to_list(native->program, refusal->kind % STUB_REFUSAL_KINDS, name);
    refusals_note_request(native, &lack, is_file && refusal->only_tests);
    /* The program has got an empty list, and no error that it could print. */
    if (lack.kind == LACK_FEATURE && lack.error == 0 && refusal->call != STUB_FURTHER_CALLS &&
        native_lacks(native) != NULL) {
        (void)lacks_meet(native_lacks(native), &lack, NULL, now_ns(native));
    }
}

void refusals_collect(struct native *native)
{
    const struct stub_shared *shared = native->child.shared;
    size_t count = MIN(shared->refusal_count, COUNT(shared->refusals));
    for (; native->refusal_count < count; native->refusal_count++) {
        const struct stub_refusal *one = &shared->refusals[native->refusal_count];
        const int most = (int)sizeof(one->variant);
        struct buf name = {.mem = native->program->mem};
        if (one->call == STUB_FURTHER_CALLS) {
            buf_add_str(&name, MORE);
        } else if (one->variant[0] == '/') {
            buf_printf(&name, "%.*s", most, one->variant);
        } else {
            program_add_call_name(one->call, &name);
            if (one->variant[0] != '\0') {
                buf_printf(&name, " (%.*s)", most, one->variant);
            }
        }
        refusals_add(native, one, buf_cstr(&name));
        buf_fini(&name);
    }
}

/* Whether programs have the failpoints that a scenario names. */
#include "base/text.h"
#include "impl.h"
#include "symbols/go_code.h"

/* Returns false and appends the reason if the program lacks the failpoint of the action. */
static bool program_has(const char *path, const char *title, const struct action *a,
                        struct buf *why)
{
    const struct failpoint *at = &a->failpoint;
    const struct go_code *code = go_code_of(path);
    const struct go_function *f = go_code_find(code, at->function);
    if (code->unrecognised != NULL) {
        buf_printf(why,
                   "`in`: %s gets no failpoints, because Quorate does not recognise %s; report "
                   "what `go version -m` prints for it",
                   title, code->unrecognised);
    } else if (code->count == 0) {
        buf_printf(
            why,
            "`in`: %s is not a binary built with Go 1.18 or later; `op` names a call on a file",
            title);
    } else if (f == NULL) {
        buf_printf(why, "%s has no function \"%s\", or it is inlined\n  the nearest names:", title,
                   at->function);
        go_code_nearest(code, at->function, why);
    } else if (at->lock > f->locks) {
        buf_printf(why, "`lock`: %s of %s has %u lock%s; an inlined RLock does not count", f->name,
                   title, f->locks, text_plural(f->locks));
    } else if (a->kind == ACTION_HOLD && f->spots[at->lock].grow == 0) {
        buf_printf(why,
                   "%s is a closure, and cannot be paused at its entry; name a `lock` in it, or a "
                   "function that it calls",
                   f->name);
    } else {
        return true;
    }
    return false;
}

bool failpoint_accepted(const struct target *target, const struct action *a, struct buf *why)
{
    struct buf ignored = {.mem = why->mem};
    /* Only a run shows which binary a driver starts. */
    if (a->failpoint.function == NULL || target->driver != NULL) {
        return true;
    }
    for (size_t i = 0; i < target->program_count; i++) {
        if (program_has(target->programs[i].path, "", a, &ignored)) {
            return true;
        }
    }
    return program_has(target->path, target->version, a, why);
}

bool target_lacks_failpoint(const char *const *paths, size_t count, const struct action *a,
                            struct buf *why)
{
    struct buf ignored = {.mem = why->mem};
    const char *meant = NULL; /* the binary with the function, or else the largest one in Go */
    size_t most = 0;
    for (size_t i = 0; i < count; i++) {
        const struct go_code *code = go_code_of(paths[i]);
        size_t rank = go_code_find(code, a->failpoint.function) != NULL ? SIZE_MAX : code->count;
        if (program_has(paths[i], "", a, &ignored)) {
            return false;
        }
        meant = rank > most ? paths[i] : meant;
        most = rank > most ? rank : most;
    }
    if (meant == NULL) {
        buf_add_str(
            why,
            "`in`: no binary built with Go 1.18 or later has run; `op` names a call on a file");
        return true;
    }
    const char *name = strrchr(meant, '/');
    return !program_has(meant, name != NULL ? name + 1 : meant, a, why);
}

bool failpoint_prefix_accepted(const struct target *target, const char *prefix, struct buf *why)
{
    const struct go_code *code = go_code_of(target->path);
    for (size_t i = 0; i < code->count; i++) {
        if (code->functions[i].is_own &&
            slice_starts_with(slice_str(code->functions[i].name), prefix)) {
            return true;
        }
    }
    buf_printf(why, "`in`: no function of %s that can have a random failpoint begins with \"%s\"",
               target->version, prefix);
    go_code_nearest(code, prefix, why);
    return false;
}

/* Returns the path of the Go program that a command line starts; NULL: only a run can tell. */
static const char *go_program_of(const char *line, struct mem *mem)
{
    struct slice rest = slice_str(line);
    struct slice word = text_word(&rest);
    if (word.len == 0 || app_line_needs_shell(line)) {
        return NULL;
    }
    const char *name = text_copy_slice(mem, word);
    const char *path = strchr(name, '/') != NULL ? name : program_search(mem, name);
    return path != NULL && go_code_of(path)->count > 0 ? path : NULL;
}

size_t target_app_refusals(const struct app_commands *commands, const struct scenario *s,
                           struct position *first, struct buf *out)
{
    for (size_t i = 0; i < s->step_count; i++) {
        const struct action *a = &s->steps[i].action;
        for (size_t k = 0; k < a->who.count && a->failpoint.function != NULL; k++) {
            const struct who *who = &a->who.items[k];
            if (!who_is_instance(who)) {
                continue;
            }
            size_t app = who->kind == WHO_INSTANCE ? s->instances[who->member].app : who->member;
            const char *line = app_commands_find(commands, s->apps[app].name);
            const bool has_image =
                app_commands_image(commands, slice_str(s->apps[app].name)) != NULL;
            const char *path = line != NULL && !has_image ? go_program_of(line, out->mem) : NULL;
            struct buf why = {.mem = out->mem};
            if (path != NULL && !program_has(path, path, a, &why)) {
                buf_printf(out, "%s:%d:%d: %s\n", s->path, a->at.line, a->at.column,
                           buf_cstr(&why));
                if (first != NULL) {
                    *first = a->at;
                }
                return 1;
            }
        }
    }
    return 0;
}

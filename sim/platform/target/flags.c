/* The command line of an unmodified server: which flags it gets, and how its version spells them.
 */
#include "impl.h"
#include "target/arch_variable.h"

#include "base/fmt.h"
#include "base/macros.h"
#include "base/text.h"
#include "scenario/etcd_settings.h"
#include "symbols/symbols.h"

#define OLD                    "experimental-"
#define GATES                  "feature-gates"
#define UNDEFINED              "flag provided but not defined: -"

#define ETCD_WAL_SEGMENT_BYTES 64000000 /* the initial value of wal.SegmentSizeBytes */
/* The range of quorated's flag. */
#define WAL_SEGMENT_BYTES_MIN 1024
#define WAL_SEGMENT_BYTES_MAX (1 << 30)

/* Flags that scenarios set to reach rare code of quorated sooner, or to make it act as a version of
 * etcd does by itself. They are left out for a server that does not have them. */
static const char *const tuning[] = {OLD "snapshot-catchup-entries",
                                     OLD "compaction-batch-limit",
                                     OLD "corrupt-check-time",
                                     OLD "lease-checkpoint-interval",
                                     "add-with-quorum",
                                     "large-snapshot-bytes",
                                     "log-memory-bytes",
                                     "client-memory-bytes",
                                     "enable-v2",
                                     "max-append-entries",
                                     "max-learners",
                                     "max-turn-keys",
                                     "self-check",
                                     WAL_SEGMENT_FLAG};

/* Tries the flag, because etcd's --help omits some. Each name is tried once. */
static bool has_flag(const struct target *target, const char *prefix, const char *name)
{
    char line[128];
    char arg[128];
    const char *text = NULL;
    fmt(line, sizeof(line), "\n!%s%s\n", prefix, name);
    if (strstr(buf_cstr(target->tried), line) != NULL) {
        return false;
    }
    line[1] = '+';
    if (strstr(buf_cstr(target->tried), line) == NULL) {
        fmt(arg, sizeof(arg), "--%s%s", prefix, name);
        (void)ask_server(target, "--version", arg, NULL, target->tried->mem, &text);
        line[1] = strstr(text, UNDEFINED) != NULL ? '!' : '+';
        buf_add_str(target->tried, line);
    }
    return line[1] == '+';
}

/* Returns the setting of a flag that etcd first had with the prefix OLD, in either spelling; NULL:
 * it has only one. Version 3.6 has dropped the prefix or has made them keys of --feature-gates, and
 * 3.7 no longer takes the old names. */
static const struct etcd_setting *renamed_as(const struct target *target, struct slice name)
{
    /* These have lost it in 3.5, and before the release of 3.6. */
    static const char *const earlier[] = {"backend-bbolt-freelist-type", "max-learners"};
    const struct etcd_setting *row;
    name = slice_starts_with(name, OLD) ? slice_from(name, strlen(OLD)) : name;
    for (size_t i = 0; target->etcd && (row = etcd_setting_at(i)) != NULL; i++) {
        if (slice_eq_str(name, row->name) && ((row->was_experimental && row->until == 0) ||
                                              text_is_among(row->name, earlier, COUNT(earlier)))) {
            return row;
        }
    }
    return NULL;
}

static bool prefers_old_spelling(const struct target *target)
{
    return strverscmp(target->version, "etcd 3.6") < 0;
}

static bool has_new_spelling(const struct target *target, const struct etcd_setting *row)
{
    if (prefers_old_spelling(target) && has_flag(target, OLD, row->name)) {
        return false;
    }
    return has_flag(target, "", row->gate != NULL ? GATES : row->name);
}

/* Appends the argument without its value. */
static void add_spelling(const struct etcd_setting *row, bool is_new, struct buf *out)
{
    if (!is_new) {
        buf_printf(out, "--" OLD "%s=", row->name);
    } else if (row->gate != NULL) {
        buf_printf(out, "--" GATES "=%s=", row->gate);
    } else {
        buf_printf(out, "--%s=", row->name);
    }
}

/* Returns "--NAME=VALUE" as this server spells it. etcd adds up several --feature-gates. */
static const char *spelled(const struct target *target, const char *arg, struct mem *mem)
{
    struct slice value = slice_str(arg + 2);
    const struct etcd_setting *row = renamed_as(target, slice_cut(&value, '='));
    struct buf own = {.mem = mem};
    if (row == NULL) {
        return arg;
    }
    add_spelling(row, has_new_spelling(target, row), &own);
    buf_add_slice(&own, value);
    return buf_cstr(&own);
}

bool flag_is_defined(const struct target *target, const char *name)
{
    return has_flag(target, "", name);
}

static bool has_any_spelling(const struct target *target, const char *name)
{
    const struct etcd_setting *row = renamed_as(target, slice_str(name));
    return row != NULL ? has_new_spelling(target, row) || has_flag(target, OLD, row->name)
                       : has_flag(target, "", name);
}

bool target_has_known_settings(const struct target *target)
{
    return target != NULL && target->etcd;
}

bool target_ignores(const struct target *target, struct slice flag)
{
    for (size_t i = 0; i < COUNT(tuning) && target->etcd; i++) {
        if (slice_eq_str(flag, tuning[i])) {
            return !has_any_spelling(target, tuning[i]);
        }
    }
    return false;
}

uint64_t target_wal_segment_bytes(struct slice value)
{
    uint64_t bytes;
    bool is_valid = slice_to_u64(value, &bytes) == 0 && bytes >= WAL_SEGMENT_BYTES_MIN &&
                    bytes <= WAL_SEGMENT_BYTES_MAX;
    return is_valid ? bytes : 0;
}

uint64_t target_wal_segment_variable(const struct target *target)
{
    return target->etcd && target->simulated
               ? symbols_find_go_variable(target->path, ETCD_WAL_SEGMENT_BYTES)
               : 0;
}

bool target_renames(const struct target *target, const struct flag *flag, struct buf *how)
{
    const char *name = flag->written != NULL ? flag->written : flag->name;
    const char *arg = text_printf(how->mem, "--%s=%s", name, flag->value);
    const char *own = spelled(target, arg, how->mem);
    if (strcmp(own, arg) == 0) {
        return false;
    }
    buf_printf(how, "%s %s --%s, and got %s instead", target->version,
               has_flag(target, "", name) ? "has a new name for" : "would refuse", name, own);
    return true;
}

const char **target_arguments(const struct target *target, const char *const *args,
                              size_t arg_count, bool has_default_logger, struct mem *mem,
                              size_t *count)
{
    const char **own = mem_zalloc(mem, arg_count + 2, sizeof(own[0]));
    *count = 0;
    own[(*count)++] = kind_of(target);
    if (target->etcd && !has_default_logger) {
        /* See scenario/added_flags.h. A later flag overrides it. */
        own[(*count)++] = "--logger=zap";
    }
    for (size_t i = 1; i < arg_count; i++) {
        /* The log is all that such a member tells of its reasons, so it logs as by default. */
        if (strcmp(args[i], "--log-level=error") != 0 &&
            !target_ignores(target, slice_of(args[i] + 2, strcspn(args[i] + 2, "=")))) {
            own[(*count)++] = spelled(target, args[i], mem);
        }
    }
    return own;
}

/* True if the flag could lead a server to an address or a file outside of the run. */
static bool leads_outside(const struct target *target, const char *name)
{
    static const char *const parts[] = {"url", "addr", "discovery", "proxy",      "tracing",
                                        "tls", "file", "-dir",      "log-output", "="};
    for (size_t i = 0; i < COUNT(parts) && !target_can(target, HAS_PRIVATE_FILES); i++) {
        if (strstr(name, parts[i]) != NULL) {
            return true;
        }
    }
    return false;
}

/* Returns the argument for a flag as the server's version probably spells it, and appends the lines
 * for target.tried that hold if the server accepts it. NULL: the flag need not be tried. */
static const char *untried_argument(const struct target *target, const struct flag *flag,
                                    struct buf *facts)
{
    struct buf arg = {.mem = facts->mem};
    char *accepted = text_printf(facts->mem, "\n--%s=%s\n", flag->name, flag->value);
    if (strstr(buf_cstr(target->tried), accepted) != NULL ||
        strstr(buf_cstr(facts), accepted) != NULL || leads_outside(target, flag->name)) {
        mem_free(facts->mem, accepted);
        return NULL;
    }
    const struct etcd_setting *row = renamed_as(target, slice_str(flag->name));
    if (row != NULL) {
        add_spelling(row, !prefers_old_spelling(target), &arg);
    } else {
        buf_printf(&arg, "--%s=", flag->name);
    }
    buf_add_str(&arg, flag->value);
    const char *name = buf_cstr(&arg) + 2;
    int name_len = (int)strcspn(name, "=");
    const char *missing = text_printf(facts->mem, "\n!%.*s\n", name_len, name);
    if (strstr(buf_cstr(target->tried), missing) != NULL) {
        return NULL;
    }
    buf_printf(facts, "%s+%.*s\n", accepted, name_len, name);
    return buf_cstr(&arg);
}

/* Returns true if flags are left: the server lacks one of them, or they are too many at once. */
static bool try_together(const struct target *target, const struct flag_list *flags,
                         struct mem *mem)
{
    const char *args[ASK_WORDS_MAX + 1] = {kind_of(target), "--version"};
    size_t count = 2;
    struct buf facts = {.mem = mem};
    struct buf output = {.mem = mem};
    for (size_t i = 0; i < flags->count && count < ASK_WORDS_MAX; i++) {
        const char *arg = untried_argument(target, &flags->items[i], &facts);
        if (arg != NULL) {
            args[count++] = arg;
        }
    }
    if (facts.len == 0) {
        return false;
    }
    if (target->ask(target->path, args, &output, NULL) == 0) {
        buf_add_slice(target->tried, buf_slice(&facts));
        return count == ASK_WORDS_MAX;
    }
    const char *name = strstr(buf_cstr(&output), UNDEFINED);
    if (name != NULL) {
        name += strlen(UNDEFINED);
        buf_printf(target->tried, "\n!%.*s\n", (int)strcspn(name, "\n"), name);
    }
    return name != NULL;
}

void flags_try_together(const struct target *target, const struct flag_list *flags)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    bool again = target->etcd;
    for (size_t i = 0; i < flags->count && again; i++) {
        again = try_together(target, flags, mem_pool_mem(pool));
    }
    mem_pool_free(pool);
}

void target_keep_known_flags(const struct target *target, struct flag_list *flags)
{
    for (size_t k = 0; k <= target->program_count; k++) {
        const struct target *server = k == 0 ? target : &target->programs[k - 1];
        size_t kept = 0;
        flags_try_together(server, flags);
        for (size_t i = 0; i < flags->count; i++) {
            if (has_any_spelling(server, flags->items[i].name)) {
                flags->items[kept++] = flags->items[i];
            }
        }
        flags->count = kept;
    }
}

enum flag_trial flag_try(const struct target *target, const struct flag *flag, struct buf *why)
{
    struct buf arg = {.mem = why->mem};
    const char *text = NULL;
    if (leads_outside(target, flag->name)) {
        buf_printf(why, "--%s: the run itself chooses the addresses and files of members",
                   flag->name);
        return TRIAL_REFUSED;
    }
    if (strstr(flag->name, "auto-tls") != NULL) {
        buf_printf(why, "--%s: use --tls instead, or write `tls: true` into the scenario",
                   flag->name);
        return TRIAL_REFUSED;
    }
    buf_printf(&arg, "\n--%s=%s\n", flag->name, flag->value);
    if (strstr(buf_cstr(target->tried), buf_cstr(&arg)) != NULL ||
        target_ignores(target, slice_str(flag->name))) {
        return TRIAL_ACCEPTED;
    }
    const char *word = mem_strdup(why->mem, buf_cstr(&arg) + 1, arg.len - 2);
    if (ask_server(target, "--version", spelled(target, word, why->mem), NULL, why->mem, &text) ==
        0) {
        buf_add_slice(target->tried, buf_slice(&arg));
        return TRIAL_ACCEPTED;
    }
    if (strstr(text, ARCH_VARIABLE) != NULL) {
        text += strcspn(text, "\n");
        text += strspn(text, "\n");
    }
    buf_printf(why, "%s refuses the flag: %.*s", target->version, (int)strcspn(text, "\n"), text);
    return strstr(text, UNDEFINED) != NULL ? TRIAL_UNDEFINED : TRIAL_REFUSED;
}

bool target_accepts(const struct target *target, const struct flag *flag, struct buf *why)
{
    return flag_try(target, flag, why) == TRIAL_ACCEPTED;
}

bool etcd_has_flag(const struct target *target, const char *name)
{
    return has_flag(target, "", name);
}

#define _DEFAULT_SOURCE
#include "inputs/etcd_config.h"

#include <fnmatch.h>

#include "base/each.h"
#include "base/text.h"
#include "inputs/config_trial.h"
#include "messages/user_files.h"
#include "scenario/etcd_resolver.h"
#include "scenario/etcd_settings.h"
#include "scenario/replaced_settings.h"
#include "server/flags.h"
#include "target/flag_trials.h"

#define WIDTH     100
#define INDENT    12
#define BYTES_MAX ((size_t)1 << 20)

struct reading {
    const char *path;
    struct target *target;
    struct buf *why;
    struct buf left_out[NOT_REPLACED];
    struct buf warnings;
    struct text_list unused; /* the keys and lines that are left out */
    size_t refused;
    int version; /* for which the keys of a configuration file are resolved */
    bool may_have_tls;
    bool asks_binary; /* the settings are those of its version */
    bool is_key;      /* the present setting is from etcd's configuration file */
};

static bool is_one_of(const char *word, const char *words)
{
    for (struct slice rest = slice_str(words); rest.len > 0;) {
        if (slice_eq_str(text_word(&rest), word)) {
            return true;
        }
    }
    return false;
}

static void refuse(struct reading *r, size_t line, const char *name, const char *reason)
{
    buf_printf(r->why, "%s%s:%zu: %s: %s", r->refused++ > 0 ? "\n" : "", r->path, line, name,
               reason);
}

static void set(struct reading *r, const char *name, const char *value)
{
    struct mem *mem = r->why->mem;
    const struct flag flag = {.name = text_copy(mem, name), .value = text_copy(mem, value)};
    etcd_flags_set(&r->target->flags, flag, mem);
}

/* Tries the flag on all servers of the run, and appends the reason of the first refusal. */
static enum flag_trial try_on_all(const struct reading *r, const char *name, const char *value,
                                  struct buf *why)
{
    const struct flag flag = {.name = name, .value = value};
    enum flag_trial trial = flag_try(r->target, &flag, why);
    for (size_t i = 0; i < r->target->program_count && trial == TRIAL_ACCEPTED; i++) {
        trial = flag_try(&r->target->programs[i], &flag, why);
    }
    return trial;
}

static void pass_on(struct reading *r, const char *name, const char *value, size_t line)
{
    struct buf reason = {.mem = r->why->mem};
    const enum flag_trial trial = try_on_all(r, name, value, &reason);
    if (target_ignores(r->target, slice_str(name)) || trial == TRIAL_UNDEFINED) {
        buf_printf(&r->warnings, "%s:%zu: %s is left out: %s has no such setting\n", r->path, line,
                   name, r->target->version);
    } else if (settings_is_unresolved(value) && (!r->is_key || trial != TRIAL_ACCEPTED)) {
        refuse(r, line, name,
               "its value has an unresolved variable; write out the value, or pass the file that "
               "defines it");
    } else if (trial == TRIAL_ACCEPTED) {
        if (settings_is_unresolved(value)) {
            buf_printf(&r->warnings,
                       "%s:%zu: %s has an unresolved variable, which is passed to etcd literally\n",
                       r->path, line, name);
        }
        set(r, name, value);
    } else {
        refuse(r, line, name, buf_cstr(&reason));
    }
}

/* The table of settings may lack a key that the binary has. */
static bool is_ignored(const struct reading *r, const struct setting *item)
{
    if (item->effect == KEY_UNKNOWN && r->asks_binary) {
        return !config_has_key(r->target, item->name, r->why->mem);
    }
    return item->effect != KEY_IN_FORCE;
}

static void note_ignored(struct reading *r, const struct setting *item)
{
    const char *old = text_printf(r->why->mem, "experimental-%s", item->name);
    buf_printf(&r->warnings, "%s:%zu: %s is left out: ", r->path, item->line, item->name);
    if (item->effect == KEY_WITHOUT_MODE) {
        buf_add_str(&r->warnings, "it has no effect without auto-compaction-mode\n");
    } else if (etcd_setting_of_key(old, r->version) != NULL) {
        buf_printf(&r->warnings, "your etcd knows it only as %s\n", old);
    } else {
        buf_add_str(&r->warnings, "your version of etcd has no such key\n");
    }
}

static void take(struct reading *r, const struct setting *item)
{
    char digits[SERVER_FLAG_DIGITS];
    const char *name = item->name;
    const char *value =
        item->value != NULL ? server_flag_canonical(name, item->value, digits) : NULL;
    const size_t line = item->line;
    bool known = settings_is_flag(name);
    const enum replacement group = replacement_of(name);
    /* Only this setting has a meaning of its own if it is empty: no tokens are issued. */
    if (value != NULL && value[0] == '\0' && !(r->is_key && strcmp(name, "auth-token") == 0)) {
        return;
    }
    if (!known && (value == NULL || name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-")] ||
                   name[0] == '-' || name[0] == '\0')) {
        buf_printf(&r->warnings, "%s:%zu: %s is left out: etcd has no such setting\n", r->path,
                   line, name);
    } else if (value == NULL) {
        refuse(r, line, name, "expected a string or a number");
    } else if (value[0] == '\0') {
        buf_printf(&r->warnings, "%s:%zu: %s is left out: members cannot get an empty value\n",
                   r->path, line, name);
    } else if (group == NOT_REPLACED && is_ignored(r, item)) {
        note_ignored(r, item);
        text_list_add(&r->unused, name, r->why->mem); /* even if another spelling is in force */
        return;
    } else if (strcmp(name, "proxy") == 0 && strcmp(value, "off") != 0) {
        refuse(r, line, name, "this file configures a proxy; pass a member's configuration");
    } else if (strcmp(name, "force-new-cluster") == 0 && strcmp(value, "false") != 0) {
        refuse(r, line, name, "each member would leave the cluster at startup; remove the line");
    } else if (strcmp(name, "auto-compaction-mode") == 0 &&
               !is_one_of(value, "periodic revision")) {
        refuse(r, line, name, "etcd accepts only periodic or revision");
    } else if (group < NOT_REPLACED &&
               !(r->may_have_tls && item->effect == KEY_IN_FORCE &&
                 is_one_of(name, "client-cert-auth peer-client-cert-auth"))) {
        buf_printf(&r->left_out[group], "%s%s", text_comma(r->left_out[group].len), name);
    } else if (strcmp(name, "auth-token") == 0 && strstr(value, "-key=") != NULL) {
        buf_printf(&r->warnings, "%s:%zu: %s is left out: members cannot read its key files\n",
                   r->path, line, name);
    } else if (is_one_of(name, "config-file version help")) {
        buf_printf(&r->warnings,
                   "%s:%zu: %s is left out: it is not valid in a configuration file\n", r->path,
                   line, name);
    } else {
        pass_on(r, name, value, line);
    }
    if (flag_value_or(&r->target->flags, name, NULL) == NULL) {
        text_list_add(&r->unused, name, r->why->mem);
    }
}

static uint64_t milliseconds(struct target *target, const char *name, uint64_t otherwise)
{
    const char *value = flag_value_or(&target->flags, name, "");
    uint64_t ms = 0;
    return slice_to_u64(slice_str(value), &ms) == 0 ? ms : otherwise;
}

/* etcd checks these limits only when it starts, so each run would fail. */
static bool timeouts_fit(const struct reading *r)
{
    uint64_t heartbeat = milliseconds(r->target, "heartbeat-interval", 100);
    uint64_t election = milliseconds(r->target, "election-timeout", 1000);
    bool fit = heartbeat > 0 && heartbeat <= election / 5 && election <= 50000;
    if (!fit) {
        buf_printf(
            r->why,
            "%s: etcd does not start with election-timeout %llu and heartbeat-interval %llu; "
            "the timeout\nmust be at least 5 such intervals, and at most 50000",
            r->path, (unsigned long long)election, (unsigned long long)heartbeat);
    }
    return fit;
}

/* Without needs_start, the caller itself reports a file with which etcd does not start. */
static void try_file(struct reading *r, const struct settings *settings,
                     const struct target *server)
{
    const struct own_file *file = &settings->own_file;
    struct buf reason = {.mem = r->why->mem};
    if (!settings->needs_start && !file->is_unreadable) {
        return;
    }
    enum config_trial trial =
        config_try(server, settings->needs_start ? file->original : file->text, &reason);
    const char *late_error = file->late_error != NULL ? file->late_error : file->bootstrap_error;
    if (trial != CONFIG_REFUSED && late_error != NULL) {
        trial = CONFIG_REFUSED;
        buf_clear(&reason);
        buf_add_str(&reason, late_error);
    } else if (trial == CONFIG_ACCEPTED && file->is_unreadable) {
        trial = CONFIG_UNTRIED;
        buf_add_str(&reason, "Quorate cannot read all of its YAML");
    }
    if (trial == CONFIG_REFUSED && settings->needs_start) {
        buf_printf(r->why, "%s%s: %s does not start with this file:\n%s",
                   r->refused++ > 0 ? "\n" : "", file->path, server->version, buf_cstr(&reason));
    } else if (trial == CONFIG_UNTRIED || trial == CONFIG_DOUBTFUL) {
        buf_printf(&r->warnings, "%s: it is unknown how %s takes this file: %s\n", file->path,
                   server->version, buf_cstr(&reason));
        text_list_add(&r->unused, "the file as etcd reads it", r->why->mem);
    }
}

/* All members get the same flags, so a setting has to mean the same to the binaries of --program.
 */
static void note_differences(struct reading *r, const struct settings *one,
                             const struct settings *other, const struct target *program)
{
    ARRAY_EACH (item, one->list) {
        const char *name = item->name;
        if (settings_value(one, name) != NULL && settings_value(other, name) == NULL &&
            replacement_of(name) == NOT_REPLACED &&
            !text_is_among(name, r->unused.items, r->unused.count)) {
            buf_printf(&r->warnings,
                       "%s: %s and %s take %s differently; set it so that they agree\n",
                       one->own_file.path, r->target->version, program->version, name);
            text_list_add(&r->unused, name, r->why->mem);
        }
    }
}

static void try_own_file(struct reading *r, const struct settings *given,
                         const struct settings *first)
{
    if (r->asks_binary) {
        try_file(r, first, r->target);
    }
    for (size_t i = 0; i < r->target->program_count && r->refused == 0; i++) {
        const struct target *program = &r->target->programs[i];
        const struct settings *further = settings_in_version(given, program->version);
        try_file(r, further, program);
        note_differences(r, first, further, program);
        note_differences(r, further, first, program);
    }
}

static bool is_before_3_4(const struct target *target)
{
    return fnmatch("etcd 3.[0-3].*", target->version, 0) == 0;
}

static void tell(struct reading *r, struct buf *out)
{
    struct buf text = {.mem = r->why->mem};
    buf_printf(out, "%s on %s:\n%-*s", r->path, r->target->title, INDENT, "  flags");
    for (size_t i = 0; i < r->target->flags.count; i++) {
        const struct flag *flag = &r->target->flags.items[i];
        buf_printf(&text, "%s--%s=%s", i > 0 ? " " : "", flag->name, flag->value);
    }
    text_wrap(out, text.len > 0 ? buf_cstr(&text) : "none", INDENT, WIDTH - INDENT);
    for (size_t i = 0; i < NOT_REPLACED; i++) {
        if (r->left_out[i].len > 0) {
            buf_printf(&r->left_out[i], " (%s)", replacement_reason(i));
            buf_printf(out, "%-*s", INDENT, "  left out");
            text_wrap(out, buf_cstr(&r->left_out[i]), INDENT, WIDTH - INDENT);
        }
    }
}

int etcd_config_read(struct settings *settings, const char *path, bool last,
                     struct messages *messages)
{
    struct buf text = {.mem = settings->mem};
    struct buf why = {.mem = settings->mem};
    if (user_file_read_text(path, BYTES_MAX, &text, messages) != 0) {
        return ERR_USAGE;
    }
    if (settings_add(settings, path, buf_slice(&text), &why) != 0 ||
        (last && settings_finish(settings, &why) != 0)) {
        messages_error(messages, "%s", buf_cstr(&why));
        return ERR_USAGE;
    }
    return 0;
}

int etcd_config_take(const struct settings *given, struct target *target, bool may_have_tls,
                     struct buf *told, struct buf *warnings, struct buf *why)
{
    const struct settings *settings =
        settings_in_version(given, target->etcd ? target->version : NULL);
    const int version = settings->own_file.version;
    struct reading r = {.path = settings->path,
                        .target = target,
                        .why = why,
                        .version = version,
                        .may_have_tls = may_have_tls,
                        .asks_binary = version != 0 &&
                                       version / 100 == etcd_version_number(target->version) / 100,
                        .warnings = {.mem = why->mem}};
    for (size_t i = 0; i < NOT_REPLACED; i++) {
        buf_init(&r.left_out[i], why->mem);
    }
    for (size_t i = 0; i < settings->list.count; i++) {
        const struct setting *item = &settings->list.items[i];
        r.path = item->path;
        r.is_key = item->source == SETTING_KEY;
        take(&r, item);
    }
    if (settings->conflict != NULL && is_before_3_4(target)) {
        buf_printf(&r.warnings, "%s\n", settings->conflict);
    } else if (settings->conflict != NULL) {
        buf_printf(why, "%s%s", r.refused++ > 0 ? "\n" : "", settings->conflict);
    }
    if (r.refused > 0 || !timeouts_fit(&r)) {
        return ERR_USAGE;
    }
    if (version != 0) {
        try_own_file(&r, given, settings);
    }
    if (r.refused > 0) {
        return ERR_USAGE;
    }
    ARRAY_EACH (line, settings->gaps) {
        text_list_add(&r.unused, text_printf(why->mem, "line %zu", *line), why->mem);
    }
    target->omitted_keys = r.unused;
    buf_add_slice(warnings, buf_slice(&settings->notes));
    buf_add_slice(warnings, buf_slice(&r.warnings));
    if (told != NULL) {
        tell(&r, told);
    }
    return 0;
}

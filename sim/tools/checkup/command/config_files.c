#include "config_files.h"

#include "base/each.h"
#include "base/text.h"
#include "inputs/config_trial.h"
#include "placeholders.h"
#include "runner/runner.h"
#include "scenario/etcd_settings.h"
#include "target/target.h"

#define SIMULATED_ETCD "sim:etcd"
#define WRONG_TYPE     "cannot unmarshal"

/* Returns NULL if there is none. An option that is wrong is reported before the simulation. */
static const struct target *find_binaries(const struct run_inputs *given, struct mem *mem)
{
    const char *name = given->on != NULL ? given->on : SIMULATED_ETCD;
    struct target *target = mem_alloc(mem, sizeof(*target));
    struct buf why = {.mem = mem};
    if (!slice_starts_with(slice_str(name), SIMULATED_ETCD) ||
        run_find_target(name, target, &why) != 0) {
        return NULL;
    }
    ARRAY_EACH (program, given->programs) {
        if (target_add_program(target, slice_str(*program), run_find_target, &why) != 0) {
            break;
        }
    }
    return target;
}

static int minor_of(const char *version)
{
    return etcd_version_number(version) / 100;
}

/* Returns NULL if none has the minor version. */
static const struct target *binary_of(const struct target *binaries, const char *version)
{
    for (size_t i = 0; binaries != NULL && i <= binaries->program_count; i++) {
        const struct target *binary = i == 0 ? binaries : &binaries->programs[i - 1];
        if (minor_of(binary->version) == minor_of(version)) {
            return binary;
        }
    }
    return NULL;
}

/* Returns NULL if the files do not show whose it is. */
static const struct profile_member *member_of(const struct profile *p,
                                              const struct config_file *file)
{
    for (const struct profile_member *m = p->members; m < p->members + p->total; m++) {
        if ((file->directory != NULL && m->directory == file->directory) ||
            (m->settings != NULL && m->settings->own_file.path == file->settings->own_file.path)) {
            return m;
        }
    }
    return NULL;
}

/* Starts the binary, which may be NULL, and adds the errors that only the resolver knows. */
static enum config_trial try_text(const struct config_file *file, struct slice text,
                                  const char *version, const struct target *binary, struct buf *why)
{
    struct settings settings = *file->settings;
    settings.own_file.text = text;
    const char *late_error = settings_in_version(&settings, version)->own_file.late_error;
    enum config_trial trial = CONFIG_UNTRIED;
    if (binary != NULL) {
        trial = config_try(binary, text, why);
    } else {
        buf_printf(why, "that needs etcd 3.%d, in PATH or as --on sim:etcd=PATH",
                   minor_of(version));
    }
    if (trial == CONFIG_REFUSED || late_error == NULL) {
        return trial;
    }
    buf_clear(why);
    buf_add_str(why, late_error);
    return CONFIG_REFUSED;
}

/* True if a placeholder may have caused the error in `why`. It has not if without those lines the
 * error is the same, or is about a single key; that one then replaces it. Any other error can come
 * from a missing line. */
static bool may_be_due_to_placeholder(const struct config_file *file, const char *version,
                                      const struct target *binary, struct buf *why)
{
    struct buf rest = {.mem = why->mem};
    struct buf error = {.mem = why->mem};
    if (!placeholders_remove(file->settings->own_file.text, &rest)) {
        return false;
    }
    if (try_text(file, buf_slice(&rest), version, binary, &error) != CONFIG_REFUSED ||
        (strcmp(buf_cstr(&error), buf_cstr(why)) != 0 &&
         strstr(buf_cstr(&error), WRONG_TYPE) == NULL)) {
        return true;
    }
    buf_clear(why);
    buf_add_slice(why, buf_slice(&error));
    return false;
}

/* True if the error is a wrong type of a number or switch that all versions have, as in "cannot
 * unmarshal string into Go struct field configYAML.election-timeout of type uint". */
static bool is_error_of_all_versions(const char *error, struct mem *mem)
{
    const char *end = strstr(error, " of type ");
    if (end == NULL || strstr(error, WRONG_TYPE) == NULL) {
        return false;
    }
    const struct slice type = slice_str(end + strlen(" of type "));
    const char *dot = strrchr(mem_strdup(mem, error, (size_t)(end - error)), '.');
    return (slice_starts_with(type, "uint") || slice_starts_with(type, "int") ||
            slice_starts_with(type, "bool")) &&
           dot != NULL && etcd_setting_of_key(dot + 1, etcd_version_number("3.4.0")) != NULL &&
           etcd_setting_of_key(dot + 1, etcd_version_number("3.99.0")) != NULL;
}

static const char *bootstrap_error_of(const struct config_file *file, struct slice text,
                                      const char *version)
{
    struct settings settings = *file->settings;
    settings.own_file.text = text;
    return settings_in_version(&settings, version)->own_file.bootstrap_error;
}

/* Returns NULL if there is none, or if it needs a line with a placeholder: redacted URLs are often
 * duplicates. */
static const char *certain_bootstrap_error(const struct config_file *file, const char *version,
                                           struct mem *mem)
{
    struct buf rest = {.mem = mem};
    const char *error = bootstrap_error_of(file, file->settings->own_file.text, version);
    if (error == NULL || !placeholders_remove(file->settings->own_file.text, &rest)) {
        return error;
    }
    const char *remaining = bootstrap_error_of(file, buf_slice(&rest), version);
    return remaining != NULL && strcmp(remaining, error) == 0 ? error : NULL;
}

/* `version` is that of the file's member; NULL: unknown. */
static void try_file(struct profile *p, struct config_file *file, const char *version,
                     const struct target *binaries)
{
    const char *path = file->settings->own_file.path;
    struct buf why = {.mem = p->mem};
    if (version == NULL && binaries == NULL) {
        profile_note(p, PROFILE_WARNING,
                     "it is unknown whether etcd starts with %s: that needs your etcd, as --on "
                     "sim:etcd=PATH",
                     path);
        return;
    }
    const char *tried = version != NULL ? version : binaries->version;
    const struct target *binary = binary_of(binaries, tried);
    const enum config_trial trial =
        try_text(file, file->settings->own_file.text, tried, binary, &why);
    const char *bootstrap_error = certain_bootstrap_error(file, tried, p->mem);
    if (trial == CONFIG_UNTRIED) {
        profile_note(p, PROFILE_WARNING, "it is unknown whether etcd starts with %s: %s", path,
                     buf_cstr(&why));
    } else if (trial == CONFIG_ACCEPTED) {
        file->verdict = CONFIG_FILE_VALID;
    } else if (trial == CONFIG_DOUBTFUL) {
        file->verdict = CONFIG_FILE_DOUBTFUL;
        profile_note(p, PROFILE_WARNING, "it is unknown whether %s starts with %s: %s", tried, path,
                     buf_cstr(&why));
    } else if (may_be_due_to_placeholder(file, tried, binary, &why)) {
        file->verdict = CONFIG_FILE_DOUBTFUL;
        profile_note(p, PROFILE_WARNING,
                     "%s does not start with %s: %s; the cause may be a placeholder or markup, so "
                     "pass the file as it is on the machine",
                     tried, path, buf_cstr(&why));
    } else if (version != NULL || is_error_of_all_versions(buf_cstr(&why), p->mem)) {
        file->verdict = CONFIG_FILE_INVALID;
        file->error = text_printf(p->mem, "etcd 3.%d exits with an error: %s", minor_of(tried),
                                  buf_cstr(&why));
    } else {
        file->verdict = CONFIG_FILE_DOUBTFUL;
        profile_note(p, PROFILE_WARNING,
                     "%s does not start with %s: %s; the files do not show your version, so pass "
                     "--status or --on sim:etcd=PATH",
                     tried, path, buf_cstr(&why));
    }
    if (trial != CONFIG_REFUSED && bootstrap_error != NULL) {
        profile_note(p, PROFILE_WARNING, "%s: the member can start only with its data: %s", path,
                     bootstrap_error);
    }
}

void config_files_try(struct profile *p, const struct run_inputs *given)
{
    const struct target *binaries = p->config_files.count > 0 ? find_binaries(given, p->mem) : NULL;
    for (size_t i = 0; i < p->config_files.count; i++) {
        struct config_file *file = &p->config_files.items[i];
        const struct profile_member *m = member_of(p, file);
        const char *version = m != NULL && m->version != NULL ? m->version : p->version;
        if (version == NULL && given->on != NULL && binaries != NULL) {
            version = binaries->version;
        }
        file->member = m != NULL ? m->name : NULL;
        try_file(p, file, version, binaries);
    }
}

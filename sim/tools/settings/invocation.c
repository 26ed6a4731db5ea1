/* Finds the word of a command that starts etcd, also behind wrappers such as nice or docker. */
#include <fnmatch.h>

#include "base/macros.h"
#include "impl.h"

#define NONE SIZE_MAX

struct invocation {
    struct settings *s;
    const struct setting_list *words;
    bool is_argv;
    size_t program;   /* the index of etcd, its image, or k3s */
    size_t runtime;   /* of the `run` in `docker run` */
    size_t script;    /* of the script of `sh -c` */
    size_t start;     /* of the first word of the simple command with the program */
    size_t first_own; /* of the first variable that this simple command sets */
    bool is_k3s;
};

struct slice command_program(const char *word)
{
    const char *base = strrchr(word, '/') != NULL ? strrchr(word, '/') + 1 : word;
    return slice_of(base, *word == '-' || strchr(word, '=') != NULL || strstr(word, "://") != NULL
                              ? 0
                              : strcspn(base, ":@"));
}

bool command_names_etcd(const char *word)
{
    static const char *const names[] = {
        "etcd",       "etcd3",        "etcd.exe",      "etcd-amd64",
        "etcd-arm64", "etcd-wrapper", "hardened-etcd", "mirrored-coreos-etcd"};
    bool found = false;
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        found = found || slice_eq_str(command_program(word), names[i]);
    }
    return found;
}

/* Returns the version in the tag of an image of etcd; empty: there is none. */
static struct slice version_of(const char *image)
{
    const char *tag = (const char *)command_program(image).ptr + command_program(image).len;
    tag += strspn(tag, ":v");
    size_t len = command_names_etcd(image) ? strspn(tag, "0123456789.") : 0;
    return slice_of(tag, len > 2 && tag[1] == '.' ? len : 0);
}

void command_note_image(struct settings *s, const char *image)
{
    s->version =
        version_of(image).len > 0 ? text_copy_slice(s->mem, version_of(image)) : s->version;
    if (strstr(image, "bitnami") != NULL) {
        s->image_data_dir = "/bitnami/etcd/data";
    }
}

bool command_runs_etcd(const char *program)
{
    const char *name = settings_last_name(program);
    const bool has_version = fnmatch("etcd*[0-9].[0-9]*", name, 0) == 0 &&
                             name[4 + strspn(name + 4, "-_.v")] == '3' &&
                             strstr(name, ".tar") == NULL && !text_ends_with(name, ".sh");
    return has_version || command_names_etcd(program);
}

/* Returns "" for an index outside of the command. */
static const char *word_at(const struct invocation *v, size_t i)
{
    return i < v->words->count ? v->words->items[i].value : "";
}

static bool is_one_of(const char *word, const char *names)
{
    for (struct slice rest = slice_str(names); rest.len > 0;) {
        if (slice_eq(text_word(&rest), command_program(word))) {
            return true;
        }
    }
    return false;
}

static bool is_option_for_script(const char *word)
{
    return argument_may_have_value(word) && word[1] != '-' && strchr(word, 'c') != NULL;
}

static bool begins_etcd(const struct invocation *v, size_t i)
{
    const char *word = word_at(v, i);
    const char *before = word_at(v, i - 1);
    const char *next = word_at(v, i + 1);
    if (version_of(word).len > 0 || (i == 0 && command_runs_etcd(word))) {
        return true;
    }
    return command_names_etcd(word) && !argument_may_have_value(before) &&
           (strcmp(before, "exec") == 0 || *next == '-' || *next == '$');
}

static void scan(struct invocation *v)
{
    struct settings *s = v->s;
    for (size_t i = 0; i < v->words->count; i++) {
        const char *word = word_at(v, i);
        const char *before = word_at(v, i - 1);
        const size_t line = v->words->items[i].line;
        v->is_argv &= !(text_ends_with(before, "sh") && is_option_for_script(word));
        if (is_option_for_script(before) && strpbrk(word, " \n") != NULL) {
            (void)lines_read(s, slice_str(word), line);
            v->script = i;
        } else if (begins_etcd(v, i)) {
            command_note_image(s, word);
            v->program = i;
        } else if (strcmp(word_at(v, i + 1), "server") == 0 && is_one_of(word, "k3s rke2")) {
            settings_imply_k3s(s);
            v->is_k3s = true;
            v->program = i;
        } else if (v->program != NONE) {
            continue;
        } else if (!v->is_argv && *word != '\0' && strchr(";&|", *word) != NULL) {
            v->start = i + 1;
            v->first_own = s->variables.count;
            v->runtime = NONE;
        } else if (is_one_of(before, "docker podman nerdctl container") &&
                   (strcmp(word, "run") == 0 || strcmp(word, "create") == 0)) {
            v->runtime = i;
        } else if (!command_assigns(s, word, line)) {
            environment_remove(s, v->words, i);
            if (i == 0 && slice_starts_with(slice_str(word), "ETCD_")) {
                settings_note_ignored(s, line, "it is not of the form NAME=VALUE");
            }
        }
    }
}

/* The tools of etcd share some flags with it. */
static bool runs_tool(const struct invocation *v)
{
    for (size_t i = 0; i < v->words->count; i++) {
        if (is_one_of(word_at(v, i), "etcdctl etcdutl") ||
            strcmp(word_at(v, i), "--version") == 0) {
            return true;
        }
    }
    return false;
}

/* Many programs have flags such as --name, --log-level or --key-file. */
static bool is_flag_of_etcd_only(struct settings *s, const char *word)
{
    static const char *const common[] = {"-file", "-dir", "log-", "cert", "tls", "cipher"};
    struct slice rest = slice_str(word + strspn(word, "-"));
    const struct slice name = slice_cut(&rest, '=');
    bool is_own = argument_is_flag(s, word) && slice_find(name, '-') >= 0;
    for (size_t i = 0; i < COUNT(common); i++) {
        is_own &= text_find(name, common[i]) < 0;
    }
    return is_own;
}

/* Finds a binary of etcd that looks like the value of a wrapper's option, as in `ionice -n0 etcd`,
 * or else the word before flags that only etcd has. */
static size_t find_behind_wrapper(const struct invocation *v)
{
    size_t flag = NONE;
    for (size_t i = 1; i < v->words->count && flag == NONE; i++) {
        const char *word = word_at(v, i);
        if (command_runs_etcd(word) && fnmatch("*bin/etcd*", word, 0) == 0 &&
            (v->is_argv || argument_is_flag(v->s, word_at(v, i + 1)))) {
            return i;
        }
        flag = is_flag_of_etcd_only(v->s, word) ? i : NONE;
    }
    while (flag != NONE && flag > 1 &&
           (*word_at(v, flag - 1) == '-' || argument_needs_value(v->s, word_at(v, flag - 2)))) {
        flag--;
    }
    return flag != NONE ? flag - 1 : NONE;
}

/* In a script, an unknown program with etcd's flags may as well be one that prepares its start. */
static void search_further(struct invocation *v)
{
    const size_t found = runs_tool(v) ? NONE : find_behind_wrapper(v);
    const bool is_etcd = command_runs_etcd(word_at(v, found));
    if (is_etcd || v->is_argv || v->s->launcher == LAUNCHER_SYSTEMD) {
        v->program = found;
    }
    if (found == NONE || is_etcd) {
        return;
    }
    const size_t line = v->words->items[found].line;
    if (v->program != NONE) {
        buf_printf(&v->s->notes,
                   "%s:%zu: %.60s is not known as etcd; its flags are taken for those of etcd\n",
                   v->s->path, line, word_at(v, found));
    } else {
        settings_note_gap(v->s, line, "%.60s is not known as etcd; its flags are left out",
                          word_at(v, found));
    }
}

/* True if the words after the program are certainly the arguments of an etcd member. */
static bool is_direct(const struct invocation *v)
{
    const char *program = word_at(v, v->program);
    const char *next = word_at(v, v->program + 1);
    if (!command_runs_etcd(program) || is_one_of(program, "etcd-wrapper") ||
        is_one_of(next, "gateway grpc-proxy") || is_one_of(word_at(v, v->start), "rkt")) {
        return false;
    }
    return v->program == v->start || argument_is_flag(v->s, next) ||
           strstr(program, "bin/etcd") != NULL;
}

/* Other wrappers, such as sudo or a script, may remove variables. */
static bool keeps_environment(const struct invocation *v)
{
    size_t i = v->start;
    while (i < v->program && strchr(word_at(v, i), '=') != NULL) {
        i++;
    }
    bool keeps = i == v->program || is_one_of(word_at(v, i), "exec env nice ionice taskset numactl "
                                                             "chrt nohup setsid stdbuf prlimit");
    for (; i < v->program; i++) {
        keeps &= !is_one_of(word_at(v, i), "sudo su") && !text_ends_with(word_at(v, i), ".sh");
    }
    return keeps && v->runtime == NONE && !v->s->hides_variables;
}

bool command_take(struct settings *s, const struct setting_list *words, bool is_argv)
{
    struct invocation v = {s, words, is_argv, NONE, NONE, NONE, .first_own = s->variables.count};
    scan(&v);
    if (v.program == NONE && v.script == NONE) {
        search_further(&v);
    }
    const size_t end = strstr(word_at(&v, v.script), "etcd -") != NULL ? v.script : v.program;
    if (end != NONE && v.runtime < end && !runs_tool(&v)) {
        s->in_container = true;
        v.first_own = s->variables.count;
        environment_enter_container(s, words, v.runtime + 1, end);
    }
    if (v.program == NONE) {
        return v.script != NONE;
    }
    const struct arguments args = {words, v.program + 1, v.is_argv, is_direct(&v)};
    const size_t first_flag = s->list.count;
    s->starts_etcd = true;
    if (v.is_k3s) {
        arguments_take_of_k3s(s, args);
        return true;
    }
    s->in_container |= v.program > 0 && strcmp(word_at(&v, 1), "run") == 0;
    volumes_read_options(s, words, v.program);
    if (v.script != NONE && v.script > v.program) {
        return true; /* the image runs a script, which has the flags */
    }
    arguments_take(s, args);
    if (args.is_direct) {
        environment_check_flags(s, first_flag, v.first_own, keeps_environment(&v));
    }
    return true;
}

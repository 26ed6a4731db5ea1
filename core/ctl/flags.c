#include "flags.h"

#include "base/assert.h"
#include "base/duration.h"
#include "base/url.h"
#include "text.h"

const struct flag_spec flag_specs[F_COUNT] = {
#define FLAG_SPEC(NAME, name, shorthand, kind, value, usage) {name, shorthand, kind, value, usage},
    GLOBAL_FLAGS(FLAG_SPEC) LOCAL_FLAGS(FLAG_SPEC)
#undef FLAG_SPEC
};

/* Removes white space, line ends and quotes around an endpoint. etcdctl does so too, because it
 * reads the list of endpoints as CSV and each endpoint as a URL. */
static struct slice bare(struct slice text)
{
    text = url_trim(text);
    if (text.len >= 2 && text.ptr[0] == '"' && text.ptr[text.len - 1] == '"') {
        text = url_trim(slice_of(text.ptr + 1, text.len - 2));
    }
    return text;
}

/* Adds the endpoints in a comma-separated list; an empty text adds none. */
static void add_endpoints(struct flags *flags, const char *text)
{
    while (*text != '\0') {
        const char *end = text;
        while (*end != '\0' && *end != ',') {
            end++;
        }
        flags->endpoints = mem_resize(flags->mem, flags->endpoints,
                                      (flags->endpoint_count + 1) * sizeof(flags->endpoints[0]));
        flags->endpoints[flags->endpoint_count++] = bare(slice_of(text, (size_t)(end - text)));
        text = *end == ',' ? end + 1 : end;
    }
}

void flags_set_endpoints(struct flags *flags, const char *text)
{
    flags->endpoint_count = 0;
    add_endpoints(flags, text);
}

static int set_value(struct flags *flags, enum flag flag, const char *text, struct buf *error)
{
    struct flag_value *value = &flags->values[flag];
    value->text = text;
    switch (flag_specs[flag].kind) {
    case FLAG_BOOL: return text_bool(text, &value->number, error);
    case FLAG_INT: return text_i64(text, &value->number, error);
    case FLAG_DURATION: return text_duration(text, &value->number, error);
    case FLAG_LIST:
        if (!value->given) {
            flags->endpoint_count = 0;
        }
        add_endpoints(flags, text);
        return 0;
    default: return 0;
    }
}

void flags_init(struct flags *flags, struct mem *mem)
{
    *flags = (struct flags){.mem = mem};
    buf_init(&flags->error, mem);
    for (size_t i = 0; i < F_COUNT; i++) {
        int err = set_value(flags, (enum flag)i, flag_specs[i].value, &flags->error);
        ASSERT(err == 0);
    }
}

void flags_fini(struct flags *flags)
{
    mem_free(flags->mem, flags->endpoints);
    mem_free(flags->mem, flags->args);
    buf_fini(&flags->error);
}

static bool allowed(size_t flag, uint64_t local)
{
    return (local & (flag < F_LOCAL_FIRST ? GLOBAL_BIT : F_BIT(flag))) != 0;
}

static size_t find_long(struct slice name, uint64_t local)
{
    for (size_t i = 0; i < F_COUNT; i++) {
        if (allowed(i, local) && slice_eq_str(name, flag_specs[i].name)) {
            return i;
        }
    }
    return F_COUNT;
}

static size_t find_short(char c, uint64_t local)
{
    for (size_t i = 0; i < F_COUNT; i++) {
        if (allowed(i, local) && flag_specs[i].shorthand == c) {
            return i;
        }
    }
    return F_COUNT;
}

bool flags_skip(const char *const *words, size_t count, uint64_t local, size_t *i)
{
    const char *word = words[*i];
    local |= GLOBAL_BIT;
    if (word[0] != '-' || word[1] == '\0') {
        return false;
    }
    bool takes_next;
    if (word[1] == '-') {
        size_t flag = find_long(slice_str(word + 2), local);
        bool is_bool = flag < F_COUNT && flag_specs[flag].kind == FLAG_BOOL;
        takes_next =
            slice_find(slice_str(word), '=') < 0 && !is_bool && strcmp(word, "--help") != 0;
    } else {
        size_t flag = find_short(word[1], local);
        bool is_bool = flag < F_COUNT && flag_specs[flag].kind == FLAG_BOOL;
        takes_next = word[2] == '\0' && word[1] != 'h' && !is_bool;
    }
    if (takes_next && *i + 1 < count) {
        ++*i;
    }
    return true;
}

/* Appends the name as error messages show it: "--endpoints", "-w, --write-out". */
static void add_flag_name(struct buf *out, enum flag flag)
{
    if (flag_specs[flag].shorthand != 0) {
        buf_printf(out, "-%c, ", flag_specs[flag].shorthand);
    }
    buf_printf(out, "--%s", flag_specs[flag].name);
}

static int give(struct flags *flags, enum flag flag, const char *text)
{
    struct buf why;
    buf_init(&why, flags->mem);
    int err = set_value(flags, flag, text, &why);
    if (err != 0) {
        buf_add_str(&flags->error, "invalid argument ");
        text_quote(&flags->error, slice_str(text));
        buf_add_str(&flags->error, " for \"");
        add_flag_name(&flags->error, flag);
        buf_add_str(&flags->error, "\" flag: ");
        buf_add_slice(&flags->error, buf_slice(&why));
        err = ERR_USAGE;
    }
    flags->values[flag].given = true;
    buf_fini(&why);
    return err;
}

struct flag_word flags_split(const char *word, const char *next, uint64_t local)
{
    struct flag_word split = {0};
    if (word[1] == '-') {
        const ptrdiff_t equals = slice_find(slice_str(word), '=');
        split.name = equals >= 0 ? slice_of(word + 2, (size_t)equals - 2) : slice_str(word + 2);
        split.flag = find_long(split.name, local);
        split.is_help = slice_eq_str(split.name, "help");
        split.value = equals >= 0 ? word + equals + 1 : NULL;
    } else {
        const char *rest = word[2] == '=' ? word + 3 : word + 2;
        split.name = slice_of(word + 1, 1);
        split.flag = find_short(word[1], local);
        split.is_help = word[1] == 'h';
        split.value = word[2] != '\0' ? rest : NULL;
    }
    if (split.value == NULL && split.flag < F_COUNT) {
        split.takes_next = flag_specs[split.flag].kind != FLAG_BOOL;
        split.value = split.takes_next ? next : "true";
    }
    return split;
}

static int parse_flag(struct flags *flags, const char *word, const struct flag_word *split)
{
    const bool is_known = split->flag < F_COUNT;
    if (split->is_help) {
        flags->help = true;
        return 0;
    }
    if (is_known && split->value != NULL) {
        return give(flags, (enum flag)split->flag, split->value);
    }
    if (word[1] == '-') {
        buf_printf(&flags->error, "%s: --", is_known ? "flag needs an argument" : "unknown flag");
        buf_add_slice(&flags->error, split->name);
    } else {
        buf_printf(&flags->error, "%s: '%c' in %s",
                   is_known ? "flag needs an argument" : "unknown shorthand flag", word[1], word);
    }
    return ERR_USAGE;
}

int flags_parse(struct flags *flags, const char *const *words, size_t count, uint64_t skipped,
                uint64_t local)
{
    local |= flags->only_local ? 0 : GLOBAL_BIT;
    flags->args = mem_resize(flags->mem, flags->args, (count + 1) * sizeof(flags->args[0]));
    for (size_t i = 0; i < count; i++) {
        const char *word = words[i];
        const char *next = i + 1 < count ? words[i + 1] : NULL;
        bool used = false;
        int err = 0;
        if (i < 64 && (skipped & (UINT64_C(1) << i)) != 0) {
            continue;
        }
        if (flags->separated || word[0] != '-' || word[1] == '\0') {
            flags->args[flags->arg_count++] = word;
            flags->args_before += flags->separated ? 0 : 1;
        } else if (strcmp(word, "--") == 0) {
            flags->separated = true;
        } else {
            const struct flag_word split = flags_split(word, next, local);
            err = parse_flag(flags, word, &split);
            used = split.takes_next;
        }
        if (err != 0 || flags->help) {
            return err;
        }
        i += used ? 1 : 0;
    }
    return 0;
}

#define VARIABLE_PREFIX "ETCDCTL_"

static void variable_of(enum flag flag, struct buf *out)
{
    buf_add_str(out, VARIABLE_PREFIX);
    for (const char *p = flag_specs[flag].name; *p != '\0'; p++) {
        buf_add_u8(out, (uint8_t)(*p == '-' ? '_' : *p - 'a' + 'A'));
    }
}

int flags_from_vars(struct flags *flags, const struct env *env)
{
    struct buf name;
    buf_init(&name, flags->mem);
    int err = 0;
    for (size_t i = 0; i < F_LOCAL_FIRST && err == 0; i++) {
        enum flag flag = (enum flag)i;
        buf_clear(&name);
        variable_of(flag, &name);
        const char *text = env_var(env, buf_cstr(&name));
        if (text == NULL || (*text == '\0' && !flags->values[flag].given)) {
            continue;
        }
        struct buf why;
        buf_init(&why, flags->mem);
        if (flags->values[flag].given) {
            buf_printf(&flags->error,
                       "conflicting environment variable \"%s\" is shadowed by corresponding "
                       "command-line flag (either unset environment variable or disable flag)",
                       buf_cstr(&name));
            err = ERR_USAGE;
        } else if (set_value(flags, flag, text, &why) != 0) {
            buf_add_str(&flags->error, "invalid value ");
            text_quote(&flags->error, slice_str(text));
            buf_printf(&flags->error, " for %s: ", buf_cstr(&name));
            buf_add_slice(&flags->error, buf_slice(&why));
            err = ERR_USAGE;
        }
        buf_fini(&why);
    }
    buf_fini(&name);
    return err;
}

static bool is_variable(const char *name, struct mem *mem)
{
    struct buf variable;
    buf_init(&variable, mem);
    /* ETCDCTL_API selects the API version in etcdctl, and some scripts still set it. The two other
     * variables are read by the command `watch`. */
    bool found = strcmp(name, VARIABLE_PREFIX "API") == 0 ||
                 strcmp(name, VARIABLE_PREFIX "WATCH_KEY") == 0 ||
                 strcmp(name, VARIABLE_PREFIX "WATCH_RANGE_END") == 0;
    for (size_t i = 0; i < F_LOCAL_FIRST && !found; i++) {
        buf_clear(&variable);
        variable_of((enum flag)i, &variable);
        found = strcmp(name, buf_cstr(&variable)) == 0;
    }
    buf_fini(&variable);
    return found;
}

const char *flags_unknown_var(const struct env *env, size_t *at)
{
    while (*at < env->var_count) {
        const char *name = env->vars[(*at)++].name;
        bool looks_like_ours = strncmp(name, VARIABLE_PREFIX, strlen(VARIABLE_PREFIX)) == 0;
        if (looks_like_ours && !is_variable(name, env->mem)) {
            return name;
        }
    }
    return NULL;
}

static void show(const struct flags *flags, enum flag flag, struct buf *out)
{
    const struct flag_value *value = &flags->values[flag];
    char duration[32];
    variable_of(flag, out);
    buf_add_u8(out, '=');
    switch (flag_specs[flag].kind) {
    case FLAG_BOOL: buf_add_str(out, value->number != 0 ? "true" : "false"); break;
    case FLAG_DURATION:
        duration_format(duration, sizeof(duration), value->number);
        buf_add_str(out, duration);
        break;
    case FLAG_LIST:
        buf_add_u8(out, '[');
        for (size_t i = 0; i < flags->endpoint_count; i++) {
            buf_add_str(out, i > 0 ? "," : "");
            buf_add_slice(out, flags->endpoints[i]);
        }
        buf_add_u8(out, ']');
        break;
    default: buf_add_str(out, value->text); break;
    }
    buf_add_u8(out, '\n');
}

void flags_show(const struct flags *flags, uint64_t local, struct buf *out)
{
    size_t next_local = F_LOCAL_FIRST;
    for (size_t i = 0; i < F_LOCAL_FIRST; i++) {
        for (; next_local < F_COUNT && strcmp(flag_specs[next_local].name, flag_specs[i].name) < 0;
             next_local++) {
            if ((local & F_BIT(next_local)) != 0) {
                show(flags, (enum flag)next_local, out);
            }
        }
        /* --debug prints the flags as etcdctl does, which does not have this one. So it is printed
         * only if it is not the default. */
        if (i != F_BALANCER || strcmp(flag_text(flags, F_BALANCER), "round-robin") != 0) {
            show(flags, (enum flag)i, out);
        }
    }
}

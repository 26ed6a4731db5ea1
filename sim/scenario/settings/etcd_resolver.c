#include "scenario/etcd_resolver.h"

#include <ctype.h>
#include <strings.h>

#include "base/array.h"
#include "base/duration.h"
#include "base/each.h"
#include "base/text.h"
#include "etcd_addresses.h"
#include "scenario/documents.h"
#include "scenario/etcd_settings.h"

#define RETENTION "auto-compaction-retention"
#define GATES     "feature-gates"

const char *flag_value_or(const struct flag_list *flags, const char *name, const char *otherwise)
{
    for (size_t i = 0; i < flags->count; i++) {
        otherwise = strcmp(flags->items[i].name, name) == 0 ? flags->items[i].value : otherwise;
    }
    return otherwise;
}

const char *etcd_flags_value(const struct flag_list *flags, const char *name)
{
    const char *given = NULL;
    ARRAY_EACH (flag, *flags) {
        given =
            strcmp(flag_short_name(flag->name), flag_short_name(name)) == 0 ? flag->value : given;
    }
    return etcd_gated_value(name, given, flag_value_or(flags, GATES, NULL));
}

/* A group sets only those of its gates that have no value yet, so its first flag decides. */
const char *etcd_gates_joined(const char *earlier, const char *later, struct mem *mem)
{
    struct buf gates = {.mem = mem};
    buf_add_str(&gates, earlier);
    for (struct slice rest = slice_str(later); rest.len > 0;) {
        const struct slice item = slice_cut(&rest, ',');
        struct slice value = item;
        const char *name = text_copy_slice(mem, text_trim(slice_cut(&value, '=')));
        const bool is_group = strcmp(name, "AllAlpha") == 0 || strcmp(name, "AllBeta") == 0;
        if (!is_group || strstr(earlier, name) == NULL) {
            buf_add_str(&gates, gates.len > 0 ? "," : "");
            buf_add_slice(&gates, item);
        }
    }
    return buf_cstr(&gates);
}

void etcd_flags_set(struct flag_list *flags, struct flag flag, struct mem *mem)
{
    const struct etcd_setting *setting = etcd_setting_find(flag.name);
    size_t i = 0;
    while (i < flags->count && strcmp(flags->items[i].name, flag.name) != 0) {
        i++;
    }
    if (i == ETCD_FLAGS_MAX) {
        return;
    }
    if (i == flags->count) {
        flags->items = mem_resize(mem, flags->items, ++flags->count * sizeof(flag));
    } else if (strcmp(flag.name, GATES) == 0) {
        flag.value = etcd_gates_joined(flags->items[i].value, flag.value, mem);
    }
    if (setting != NULL && setting->kind == SETTING_SWITCH) {
        const char *normal = etcd_setting_normal(mem, flag.name, flag.value);
        flag.value = normal != NULL ? normal : flag.value;
    }
    flags->items[i] = flag;
}

static bool is_flag(const char *word)
{
    return word[0] == '-' && (word[1] < '0' || word[1] > '9');
}

/* etcd takes no operands, so a word that is no flag is the value of the flag before it. */
struct flag_list etcd_flags_of_arguments(const char *const *args, size_t count, struct mem *mem)
{
    struct flag_list flags = {0};
    for (size_t i = 1; i < count && args[i] != NULL && is_flag(args[i]); i++) {
        const char *word = args[i] + strspn(args[i], "-");
        const size_t len = strcspn(word, "=");
        struct flag flag = {.name = mem_strdup(mem, word, len), .value = "true"};
        if (word[len] == '=') {
            flag.value = word + len + 1;
        } else if (i + 1 < count && !is_flag(args[i + 1])) {
            flag.value = args[++i];
        }
        etcd_flags_set(&flags, flag, mem);
    }
    return flags;
}

struct key_list {
    struct mem *mem;
    ARRAY(struct flag) keys;
};

static void add_key(struct key_list *list, const char *section, const struct tree *key,
                    const struct tree *value)
{
    char *name = text_printf(list->mem, "%s%s", section, key->text);
    struct buf text = {.mem = list->mem};
    for (char *c = name; *c != '\0'; c++) {
        *c = (char)tolower((unsigned char)*c);
    }
    buf_add_str(&text, value->kind == TREE_SCALAR ? value->text : "");
    for (size_t i = 0; value->kind == TREE_LIST && i < value->count; i++) {
        const struct tree *item = value->items[i];
        buf_printf(&text, "%s%s", i > 0 ? "," : "", item->kind == TREE_SCALAR ? item->text : "");
    }
    if (value->kind == TREE_SCALAR || value->kind == TREE_LIST) {
        *ARRAY_PUSH(list->mem, list->keys) =
            (struct flag){.name = name, .value = buf_cstr(&text), .at = key->at};
    }
}

/* etcd turns the YAML into JSON with sorted keys, whose case it then ignores. So the last of equal
 * keys counts, and of several spellings the one that is sorted last. */
static bool is_overridden(const struct tree *map, size_t index)
{
    const char *key = map->keys[index]->text;
    for (size_t i = 0; i < map->count; i++) {
        const int order = strcmp(map->keys[i]->text, key);
        if ((order == 0 && i > index) || (order > 0 && map->items[i]->kind != TREE_NULL &&
                                          strcasecmp(map->keys[i]->text, key) == 0)) {
            return true;
        }
    }
    return false;
}

bool flag_file_keys(struct slice text, struct mem *mem, struct flag_list *keys)
{
    struct key_list list = {.mem = mem};
    struct diagnostics *mistakes = mem_zalloc(mem, 1, sizeof(*mistakes));
    mistakes->mem = mem;
    const struct tree *all = tree_read_documents(text, mistakes, mem);
    const struct tree *root = all != NULL && all->count > 0 ? all->items[0] : NULL;
    for (size_t i = 0; root != NULL && root->kind == TREE_MAP && i < root->count; i++) {
        const struct tree *value = root->items[i];
        const char *section = text_printf(mem, "%s.", root->keys[i]->text);
        if (is_overridden(root, i)) {
            continue;
        }
        add_key(&list, "", root->keys[i], value);
        for (size_t k = 0; value->kind == TREE_MAP && k < value->count; k++) {
            if (!is_overridden(value, k)) {
                add_key(&list, section, value->keys[k], value->items[k]);
            }
        }
    }
    keys->items = list.keys.items != NULL ? list.keys.items : mem_alloc(mem, sizeof(struct flag));
    keys->count = list.keys.count;
    return root != NULL && mistakes->count == 0;
}

/* A file has numbers in the forms of YAML, and durations in nanoseconds. */
static const char *as_flag(const struct etcd_setting *setting, const char *value, struct mem *mem)
{
    const bool is_duration = setting->kind == SETTING_DURATION;
    const char *number =
        is_duration || setting->kind == SETTING_NUMBER ? etcd_normal_number(mem, value) : NULL;
    return number != NULL ? text_printf(mem, "%s%s", number, is_duration ? "ns" : "") : value;
}

/* Before 3.6, the mode has no default in a file. Without one, etcd takes a plain number as 0, and
 * exits for any other retention (parseCompactionRetention, v3compactor.New). */
static void resolve_retention(struct etcd_file *file, int version, struct mem *mem)
{
    const char *retention = flag_value_or(&file->flags, RETENTION, "");
    int64_t number = 0;
    if (version >= ETCD_3_6 || *flag_value_or(&file->flags, "auto-compaction-mode", "") != '\0') {
        return;
    }
    if (slice_to_i64(slice_str(retention), &number) != 0) {
        if (duration_parse(slice_str(retention), &number) == 0 && number != 0) {
            file->late_error = "auto-compaction-retention needs an auto-compaction-mode";
        }
    } else if (number != 0) {
        file->idle_retention = retention;
        etcd_flags_set(&file->flags, (struct flag){.name = RETENTION, .value = "0"}, mem);
    }
}

/* A trial with the binary has other listeners, and cannot show this (configureClientListeners,
 * transport.NewListener). */
static void check_certificate(struct etcd_file *file, const char *urls, const char *prefix,
                              struct mem *mem)
{
    const struct flag_list *flags = &file->flags;
    const char *certificate = flag_value_or(flags, text_printf(mem, "%scert-file", prefix), "");
    const char *key = flag_value_or(flags, text_printf(mem, "%skey-file", prefix), "");
    const char *is_made = flag_value_or(flags, text_printf(mem, "%sauto-tls", prefix), "");
    if (strstr(flag_value_or(flags, urls, ""), "https://") != NULL &&
        (*certificate == '\0' || *key == '\0') && strcmp(is_made, "true") != 0) {
        file->late_error =
            text_printf(mem, "%s has https, which needs cert-file and key-file, or auto-tls", urls);
    }
}

bool etcd_file_resolve(struct slice text, int version, struct mem *mem, struct etcd_file *file)
{
    const struct etcd_setting *setting;
    *file = (struct etcd_file){0};
    const bool is_valid = flag_file_keys(text, mem, &file->keys);
    ARRAY_EACH (key, file->keys) {
        struct flag flag = *key;
        setting = etcd_setting_of_key(key->name, version);
        if (setting != NULL) {
            flag.name = setting->name;
            flag.value = as_flag(setting, key->value, mem);
        }
        etcd_flags_set(setting != NULL ? &file->flags : &file->unknown, flag, mem);
    }
    resolve_retention(file, version, mem);
    check_certificate(file, "listen-client-urls", "", mem);
    check_certificate(file, "listen-metrics-urls", "", mem);
    check_certificate(file, "listen-peer-urls", "peer-", mem);
    etcd_addresses_check(file, mem);
    for (size_t i = 0; (setting = etcd_setting_at(i)) != NULL; i++) {
        const char *value = etcd_setting_default(setting, version, true);
        if (strcmp(value, etcd_setting_default(setting, version, false)) != 0 &&
            flag_value_or(&file->flags, setting->name, NULL) == NULL) {
            etcd_flags_set(&file->defaults, (struct flag){.name = setting->name, .value = value},
                           mem);
        }
    }
    return is_valid;
}

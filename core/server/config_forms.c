/* Translates the entries of a configuration file to flags. */
#include "base/decimal.h"
#include "config_file.h"
#include "config_parse.h"
#include "server/flags.h"

struct synonym {
    const char *word;
    const char *meaning;
};

/* The table ends with an empty row. Returns `otherwise` if it does not have the word. */
static const char *look_up(const struct synonym *table, struct slice word, const char *otherwise)
{
    while (table->word != NULL && !slice_eq_str(word, table->word)) {
        table++;
    }
    return table->word != NULL ? table->meaning : otherwise;
}

/* Keys, with the prefix of their section, that differ from their flags. */
static const struct synonym keys[] = {
    {"allowed-cn", "client-cert-allowed-cn"},
    {"allowed-hostname", "client-cert-allowed-hostname"},
    {"crl-file", "client-crl-file"},
    {"peer-allowed-cn", "peer-cert-allowed-cn"},
    {"peer-allowed-hostname", "peer-cert-allowed-hostname"},
    {"experimental-snapshot-catch-up-entries", "snapshot-catchup-entries"},
    {NULL, NULL},
};

/* Truth values of YAML 1.1. */
static const struct synonym truths[] = {
    {"y", "true"},    {"Y", "true"},    {"yes", "true"},  {"Yes", "true"},    {"YES", "true"},
    {"on", "true"},   {"On", "true"},   {"ON", "true"},   {"n", "false"},     {"N", "false"},
    {"no", "false"},  {"No", "false"},  {"NO", "false"},  {"off", "false"},   {"Off", "false"},
    {"OFF", "false"}, {"True", "true"}, {"TRUE", "true"}, {"False", "false"}, {"FALSE", "false"},
    {NULL, NULL},
};

/* Returns the entry's value as the command line has it; NULL: it sets nothing. `at` is the flag's
 * position in config_flags, or -1 for one that is absent. */
static const char *value_of(const struct config_entry *entry, int at,
                            const struct config_absent *absent, char text[SERVER_FLAG_DIGITS])
{
    enum flag_kind kind = at >= 0 ? config_flags[at].kind : absent->bare ? FLAG_BOOL : FLAG_STRING;
    const char *value = entry->value;
    uint64_t number;
    bool exact;
    if (value[0] == '\0' && (at < 0 || kind != FLAG_STRING)) {
        return NULL;
    }
    if (kind == FLAG_BOOL) {
        return look_up(truths, slice_str(value), value);
    }
    if (kind != FLAG_STRING && decimal_read(slice_str(value), &number, &exact) == 0 && exact) {
        fmt(text, SERVER_FLAG_DIGITS, "%llu%s", (unsigned long long)number,
            kind == FLAG_DURATION ? "ns" : "");
        return text;
    }
    return value;
}

int config_set_entry(struct parse *p, const struct config_entry *entry)
{
    const char *name = look_up(keys, slice_str(entry->name), entry->name);
    const struct config_absent *absent = config_absent_find(slice_str(name));
    int at = config_flag_find(slice_str(name));
    /* etcd fills these structures of its own from the file, and they may restrict access. */
    if (strcmp(name, "clienttlsinfo") == 0 || strcmp(name, "peertlsinfo") == 0) {
        return CONTRADICT(p,
                          "line %zu: write the settings of TLS under client-transport-security and "
                          "peer-transport-security",
                          entry->line);
    }
    if (at < 0 && absent == NULL) {
        return ERR_NOT_FOUND;
    }
    if (entry->nested) {
        return CONTRADICT(p, "line %zu: a text or a number is expected here", entry->line);
    }
    char text[SERVER_FLAG_DIGITS];
    const char *value = value_of(entry, at, absent, text);
    return value != NULL ? config_set(p, name, value) : 0;
}

int server_file_flags(struct mem *mem, struct slice text, server_flag_fn *take, void *data,
                      char *why, size_t why_size)
{
    struct config_entries entries;
    int rv = config_file_parse(mem, text, &entries, why, why_size);
    for (size_t i = 0; i < entries.count && rv == 0; i++) {
        const struct config_entry *entry = &entries.at[i];
        const char *name = look_up(keys, slice_str(entry->name), entry->name);
        const struct config_absent *absent = config_absent_find(slice_str(name));
        int at = config_flag_find(slice_str(name));
        const char *value = entry->value;
        char number[SERVER_FLAG_DIGITS];
        char digits[SERVER_FLAG_DIGITS];
        if (at >= 0 || absent != NULL) {
            name = at >= 0 ? config_flags[at].name : absent->name;
            value = value_of(entry, at, absent, number);
        }
        value = value != NULL ? server_flag_canonical(name, value, digits) : "";
        take(data, name, entry->nested ? NULL : value, entry->line);
    }
    mem_free(mem, entries.at);
    mem_free(mem, entries.texts);
    return rv;
}

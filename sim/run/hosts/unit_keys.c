/* The keys of a unit file, as systemd 252 reads them. Each is implemented, has no effect on a
 * simulated machine, or is refused. As in systemd, a line in the wrong section or with an invalid
 * value is ignored. */
#include <ctype.h>
#include <stdlib.h>

#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "systemd/values.h"
#include "unit.h"

#define UNIT      "[Unit]"
#define SERVICE   "[Service]"
#define INSTALL   "[Install]"
#define KEY_BYTES "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

enum key_kind {
    KEY_WITHOUT_EFFECT,
    KEY_TEXT,
    KEY_CHOICE,
    KEY_LIST,         /* of words; an empty value clears it */
    KEY_DEPENDENCIES, /* a list that cannot be cleared */
    KEY_FILTER,       /* a list; after a leading `~`, each word gets one */
    KEY_TIME,
    KEY_NUMBER,
    KEY_MODE,
    KEY_LIMIT,
    KEY_COMMAND,
    KEY_VARIABLES
};

static const struct key {
    const char *sections;
    const char *names;
    enum key_kind kind;
    const char *valid;     /* the values of a choice */
    const char *supported; /* the words that the value may have; NULL: any */
    uint64_t least;        /* a lower limit might be reached, and is refused */
} keys[] = {
    {UNIT, "Description", .kind = KEY_TEXT},
    {UNIT, "After Before Wants Requires BindsTo PartOf Conflicts", .kind = KEY_DEPENDENCIES},
    {UNIT, "StartLimitIntervalSec", .kind = KEY_TIME},
    {UNIT " " SERVICE, "StartLimitInterval", .kind = KEY_TIME},
    {UNIT " " SERVICE, "StartLimitBurst", .kind = KEY_NUMBER},
    /* A machine has one disk, and its units start after the system's. */
    {UNIT, "Documentation RequiresMountsFor DefaultDependencies", .kind = KEY_WITHOUT_EFFECT},
    {INSTALL, "WantedBy RequiredBy Alias Also", .kind = KEY_LIST},

    {SERVICE, "ExecStartPre ExecStart ExecStartPost ExecStop", .kind = KEY_COMMAND},
    {SERVICE, "Environment EnvironmentFile", .kind = KEY_VARIABLES},
    {SERVICE, "User Group WorkingDirectory PIDFile SyslogIdentifier ExecReload", .kind = KEY_TEXT},
    {SERVICE, "Type", KEY_CHOICE, "simple exec idle notify forking oneshot dbus",
     .supported = "simple exec idle notify"},
    {SERVICE, "Restart", KEY_CHOICE,
     .valid = "no always on-success on-failure on-abnormal on-abort on-watchdog"},
    {SERVICE, "NotifyAccess", KEY_CHOICE, .valid = "none main exec all"},
    {SERVICE, "KillMode", KEY_CHOICE, .valid = "control-group mixed process none",
     .supported = "control-group mixed process"},
    {SERVICE, "KillSignal", KEY_TEXT, .supported = "SIGTERM SIGINT"},
    {SERVICE, "RestartSec TimeoutSec TimeoutStartSec TimeoutStopSec", .kind = KEY_TIME},
    {SERVICE, "PermissionsStartOnly NoNewPrivileges PrivateTmp PrivateUsers", KEY_CHOICE,
     .valid = "yes no"},
    {SERVICE, "Nice OOMScoreAdjust", .kind = KEY_NUMBER},
    {SERVICE,
     "StateDirectory RuntimeDirectory LogsDirectory CacheDirectory ConfigurationDirectory "
     "SupplementaryGroups",
     .kind = KEY_LIST},
    {SERVICE,
     "UMask StateDirectoryMode RuntimeDirectoryMode LogsDirectoryMode CacheDirectoryMode "
     "ConfigurationDirectoryMode",
     .kind = KEY_MODE},
    {SERVICE, "RuntimeDirectoryPreserve", KEY_CHOICE, .valid = "yes no restart"},
    {SERVICE, "StandardInput", KEY_TEXT, .supported = "null"},
    {SERVICE, "StandardOutput StandardError", KEY_TEXT,
     .supported = "journal* syslog* kmsg* inherit null file:/* append:/* truncate:/*"},
    {SERVICE, "LogLevelMax", KEY_TEXT, .supported = "info debug 6 7"},

    {SERVICE, "ProtectSystem", KEY_CHOICE, .valid = "yes no full strict"},
    {SERVICE, "ProtectHome", KEY_CHOICE, .valid = "yes no read-only tmpfs"},
    {SERVICE,
     "ReadWritePaths ReadOnlyPaths InaccessiblePaths ReadWriteDirectories ReadOnlyDirectories "
     "InaccessibleDirectories",
     .kind = KEY_LIST},
    {SERVICE, "PrivateNetwork RemainAfterExit DynamicUser", KEY_CHOICE, "yes no",
     .supported = "no"},
    {SERVICE, "CapabilityBoundingSet RestrictAddressFamilies", .kind = KEY_FILTER},
    {SERVICE, "AmbientCapabilities", KEY_LIST,
     .supported = "CAP_NET_* CAP_IPC_LOCK CAP_SYS_NICE CAP_SYS_RESOURCE"},
    {SERVICE, "SecureBits", KEY_LIST, .supported = "keep-caps*"},
    {SERVICE, "SystemCallFilter", KEY_FILTER,
     .supported = "@* ~@clock ~@cpu-emulation ~@debug ~@keyring ~@module ~@mount ~@obsolete "
                  "~@privileged ~@raw-io ~@reboot ~@swap"},
    /* The simulated kernel has nothing of what these take away. */
    {SERVICE,
     "ProtectKernel* ProtectControlGroups ProtectClock ProtectHostname ProtectProc PrivateDevices "
     "PrivateIPC PrivateMounts RestrictNamespaces RestrictRealtime RestrictSUIDSGID "
     "LockPersonality RemoveIPC MemoryDenyWriteExecute SystemCallArchitectures "
     "SystemCallErrorNumber SystemCallLog",
     .kind = KEY_WITHOUT_EFFECT},

    {SERVICE, "LimitNOFILE", KEY_LIMIT, .least = 1024},
    {SERVICE, "LimitNPROC LimitSIGPENDING TasksMax", KEY_LIMIT, .least = 64},
    {SERVICE, "LimitSTACK", KEY_LIMIT, .least = 1 << 20},
    {SERVICE, "MemoryMax MemoryHigh MemoryLimit", KEY_LIMIT, .least = 256 << 20},
    {SERVICE, "LimitFSIZE", KEY_LIMIT, .least = 1 << 30},
    {SERVICE, "LimitAS LimitDATA LimitCPU", KEY_TEXT, .supported = "infinity infinity:infinity"},
    /* These share out resources for which nothing competes here, or label the journal's entries. */
    {SERVICE,
     "CPU* IO* BlockIO* OOMPolicy MemoryLow MemoryMin MemorySwapMax MemoryAccounting "
     "TasksAccounting Slice Delegate LimitCORE LimitMEMLOCK LimitRSS LimitLOCKS LimitMSGQUEUE "
     "LimitNICE LimitRT* SyslogFacility SyslogLevel* LogRateLimit* LogExtraFields",
     .kind = KEY_WITHOUT_EFFECT},
};

static const struct key *key_named(const char *name)
{
    for (size_t i = 0; i < COUNT(keys); i++) {
        if (word_is_in(name, keys[i].names)) {
            return &keys[i];
        }
    }
    return NULL;
}

const char *unit_setting(const struct unit_file *file, const char *key, const char *otherwise)
{
    const char *value = vars_get(file->settings.items, slice_str(key));
    return value != NULL && *value != '\0' ? value : otherwise;
}

bool unit_setting_is(const struct unit_file *file, const char *key, const char *values)
{
    return word_is_in(unit_setting(file, key, ""), values);
}

struct words unit_setting_words(struct mem *mem, const struct unit_file *file, const char *key)
{
    struct words words = {0};
    (void)words_add_split(mem, slice_str(unit_setting(file, key, "")), &words);
    return words;
}

/* Values ----------------------------------------------------------------------------------------*/

static const char *plain_choice(const char *value)
{
    char lower[8] = "";
    for (size_t i = 0; value[i] != '\0' && i < sizeof(lower) - 1; i++) {
        lower[i] = (char)tolower((unsigned char)value[i]);
    }
    if (word_is_in(lower, "1 y yes t true on")) {
        return "yes";
    }
    return word_is_in(lower, "0 n no f false off") ? "no" : value;
}

static bool is_valid(const struct key *key, const char *value)
{
    int64_t number;
    uint64_t limits[2];
    switch (key->kind) {
    case KEY_CHOICE: return word_is_in(value, key->valid);
    case KEY_TIME: return *value != '\0' && systemd_time_span_read(value, &number);
    case KEY_NUMBER: return slice_to_i64(slice_str(value), &number) == 0;
    case KEY_MODE:
        return *value != '\0' && strspn(value, "01234567") == strlen(value) &&
               strtoul(value, NULL, 8) <= 07777;
    case KEY_LIMIT: return *value == '\0' || systemd_limit_read(value, limits);
    case KEY_DEPENDENCIES: return *value != '\0';
    default: return true;
    }
}

/* An empty value clears a list. */
static void add_to_list(struct mem *mem, struct words *list, const char *value)
{
    if (*value == '\0') {
        *list = (struct words){0};
    } else {
        words_add(mem, list, value);
    }
}

static bool read_command(struct mem *mem, struct unit_file *file, const char *key,
                         const char *value)
{
    static const char *const names[UNIT_COMMAND_PHASES] = {"ExecStartPre", "ExecStart",
                                                           "ExecStartPost", "ExecStop"};
    struct words words = {0};
    const char *line = value + strspn(value, "-+!");
    if (!unit_words_split(mem, line, &words) || (words.count == 0 && *value != '\0') ||
        word_is_in(line, "@* :*")) {
        return false;
    }
    if (words.count > 0 && words.items[0][0] != '/' && strchr(words.items[0], '/') != NULL) {
        file->is_bad |= *value != '-';
        return true;
    }
    for (size_t i = 0; i < COUNT(names); i++) {
        if (strcmp(key, names[i]) == 0) {
            add_to_list(mem, &file->commands[i], value);
        }
    }
    return !words_have(&words, ";") || strstr(line, " ; ") == NULL;
}

static bool read_variables(struct mem *mem, struct unit_file *file, const char *key,
                           const char *value)
{
    if (strcmp(key, "Environment") == 0) {
        file->vars = *value != '\0' ? file->vars : (struct words){0};
        return unit_words_split(mem, value, &file->vars);
    }
    if (*value == '\0' || word_is_in(value, "/* -/*")) {
        add_to_list(mem, &file->var_files, value);
    }
    return strchr(value, '*') == NULL;
}

static void store(struct journal *journal, struct unit_file *file, const struct key *key,
                  const char *name, const char *value)
{
    const char *before = unit_setting(file, name, NULL);
    const bool is_list =
        key->kind == KEY_LIST || key->kind == KEY_DEPENDENCIES || key->kind == KEY_FILTER;
    if (key->kind == KEY_FILTER && *value == '~') {
        struct words words = {0};
        (void)words_add_split(journal->mem, slice_str(value + 1), &words);
        value = text_printf(
            journal->mem, "~%s",
            scenario_replace(journal->mem, words_join(journal->mem, words.items), " ", " ~"));
    }
    if (is_list && before != NULL && *value != '\0') {
        value = text_printf(journal->mem, "%s %s", before, value);
    } else if (strcmp(name, "CapabilityBoundingSet") == 0 && *value == '\0') {
        value = "none";
    } else if (strcmp(name, "TimeoutSec") == 0) {
        vars_put(journal->mem, &file->settings, "TimeoutStartSec", value);
        name = "TimeoutStopSec";
    } else if (strcmp(name, "StartLimitInterval") == 0) {
        name = "StartLimitIntervalSec";
    }
    vars_put(journal->mem, &file->settings, name, value);
}

bool unit_key_read(struct journal *journal, struct unit_file *file, const char *section,
                   const char *name, const char *value)
{
    const struct key *key = key_named(name);
    if (!word_is_in(section, key != NULL ? key->sections : UNIT " " SERVICE " " INSTALL)) {
        return true;
    }
    if (key == NULL) { /* systemd may know it, if it looks like a key */
        return !isupper((unsigned char)*name) || strspn(name, KEY_BYTES) < strlen(name);
    }
    if (key->kind == KEY_WITHOUT_EFFECT || value == NULL) {
        return key->kind == KEY_WITHOUT_EFFECT;
    }
    if (key->kind == KEY_COMMAND) {
        return read_command(journal->mem, file, name, value);
    }
    if (key->kind == KEY_VARIABLES) {
        return read_variables(journal->mem, file, name, value);
    }
    value = key->kind == KEY_CHOICE && word_is_in("yes", key->valid) ? plain_choice(value) : value;
    if (is_valid(key, value)) {
        store(journal, file, key, name, value);
    }
    return true;
}

/* The whole unit --------------------------------------------------------------------------------*/

static bool filter_allows(struct journal *journal, const struct words *filter, const char *word)
{
    return !words_have(filter, text_printf(journal->mem, "~%s", word)) &&
           (filter->count == 0 || filter->items[0][0] == '~' || words_have(filter, word));
}

static bool is_supported(struct journal *journal, const struct unit_file *file, const char *name)
{
    const struct key *key = key_named(name);
    const struct words words = unit_setting_words(journal->mem, file, name);
    const bool is_root = word_is_in(file->user, "root 0");
    uint64_t limits[2];
    ARRAY_EACH (word, words) {
        if (key->supported != NULL && !word_is_in(*word, key->supported)) {
            return false;
        }
    }
    if (key->kind == KEY_LIMIT && systemd_limit_read(unit_setting(file, name, ""), limits)) {
        return limits[0] >= key->least;
    }
    if (strcmp(name, "RestrictAddressFamilies") == 0) {
        return filter_allows(journal, &words, "AF_INET") &&
               (filter_allows(journal, &words, "AF_UNIX") || strcmp(file->type, "notify") != 0);
    }
    if (strcmp(name, "SystemCallFilter") == 0) {
        return filter_allows(journal, &words, "@system-service");
    }
    /* With these two, root may lose its access to the files of other users. */
    if (strcmp(name, "CapabilityBoundingSet") == 0) {
        return !is_root || filter_allows(journal, &words, "CAP_DAC_OVERRIDE");
    }
    return strcmp(name, "PrivateUsers") != 0 || !is_root || words_have(&words, "no");
}

static int64_t time_of(const struct unit_file *file, const char *key, const char *otherwise)
{
    int64_t time_ns = 0;
    (void)systemd_time_span_read(unit_setting(file, key, otherwise), &time_ns);
    return time_ns == 0 && word_is_in(key, "Timeout*") ? INT64_MAX : time_ns;
}

void unit_keys_finish(struct journal *journal, struct unit_file *file)
{
    file->type = unit_setting(file, "Type", "simple");
    file->restart = unit_setting(file, "Restart", "no");
    file->user = unit_setting(file, "User", "root");
    file->restart_ns = time_of(file, "RestartSec", "100ms");
    file->start_ns = time_of(file, "TimeoutStartSec", "90");
    file->stop_ns = time_of(file, "TimeoutStopSec", "90");
    file->limit_ns = time_of(file, "StartLimitIntervalSec", "10");
    file->limit_burst = strtoull(unit_setting(file, "StartLimitBurst", "5"), NULL, 10);
    ARRAY_EACH (setting, file->settings) {
        const char *name = journal_shared(journal, slice_of(*setting, strcspn(*setting, "=")));
        if (file->unsupported == NULL && !is_supported(journal, file, name)) {
            file->unsupported = *setting;
        }
    }
    file->is_bad |= file->commands[UNIT_START].count != 1 ||
                    !word_is_in(unit_setting(file, "WorkingDirectory", "/"), "/* -* ~");
    file->is_bad &= file->unsupported == NULL;
}

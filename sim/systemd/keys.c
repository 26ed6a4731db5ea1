/* The keys of a service and their values. As in systemd, a line in the wrong section or with an
 * invalid value is ignored. */
#include <ctype.h>
#include <stdlib.h>

#include "base/each.h"
#include "base/macros.h"
#include "impl.h"
#include "systemd/values.h"

#define UNIT       "[Unit]"
#define SERVICE    "[Service]"
#define INSTALL    "[Install]"
#define UPPER_CASE "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define KEY_BYTES  UPPER_CASE "abcdefghijklmnopqrstuvwxyz"

enum key_kind {
    KEY_UNCHECKED,
    KEY_TEXT,
    KEY_DIRECTORY,
    KEY_CHOICE,
    KEY_LIST,         /* of words; an empty value clears it */
    KEY_DEPENDENCIES, /* a list that cannot be cleared */
    KEY_FILTER,       /* a list; after a leading `~`, each word gets one */
    KEY_TIME,
    KEY_NUMBER,
    KEY_MODE,
    KEY_LIMIT,
    KEY_COMMANDS,
    KEY_VARIABLES,
    KEY_UNSET,
    KEY_VARIABLE_FILE
};

static const struct key {
    const char *sections;
    const char *names;
    enum key_kind kind;
    const char *choices;
    bool may_be_empty; /* although its kind has no empty value */
} keys[] = {
    {UNIT, "Description", .kind = KEY_TEXT},
    {UNIT, "After Before Wants Requires BindsTo PartOf Conflicts", .kind = KEY_DEPENDENCIES},
    {UNIT, "StartLimitIntervalSec", .kind = KEY_TIME},
    {UNIT " " SERVICE, "StartLimitInterval", .kind = KEY_TIME},
    {UNIT " " SERVICE, "StartLimitBurst", .kind = KEY_NUMBER},
    {INSTALL, "WantedBy RequiredBy Alias Also", .kind = KEY_LIST},

    {SERVICE, "ExecStartPre ExecStart ExecStartPost ExecStop ExecStopPost ExecReload ExecCondition",
     .kind = KEY_COMMANDS},
    {SERVICE, "Environment", .kind = KEY_VARIABLES},
    {SERVICE, "UnsetEnvironment", .kind = KEY_UNSET},
    {SERVICE, "EnvironmentFile", .kind = KEY_VARIABLE_FILE},
    {SERVICE, "User Group PIDFile SyslogIdentifier StandardInput StandardOutput StandardError",
     .kind = KEY_TEXT},
    {SERVICE, "WorkingDirectory", .kind = KEY_DIRECTORY},
    {SERVICE, "Type", KEY_CHOICE, .choices = "simple exec idle notify forking oneshot dbus"},
    {SERVICE, "Restart", KEY_CHOICE,
     .choices = "no always on-success on-failure on-abnormal on-abort on-watchdog"},
    {SERVICE, "NotifyAccess", KEY_CHOICE, .choices = "none main exec all"},
    {SERVICE, "KillMode", KEY_CHOICE, "control-group mixed process none", .may_be_empty = true},
    {SERVICE, "RestartSec TimeoutSec TimeoutStartSec TimeoutStopSec", .kind = KEY_TIME},
    {SERVICE,
     "PermissionsStartOnly NoNewPrivileges PrivateTmp PrivateUsers PrivateNetwork RemainAfterExit "
     "DynamicUser",
     KEY_CHOICE, .choices = "yes no"},
    {SERVICE, "Nice OOMScoreAdjust", KEY_NUMBER, .may_be_empty = true},
    {SERVICE,
     "StateDirectory RuntimeDirectory LogsDirectory CacheDirectory ConfigurationDirectory "
     "SupplementaryGroups ReadWritePaths ReadOnlyPaths InaccessiblePaths ReadWriteDirectories "
     "ReadOnlyDirectories InaccessibleDirectories AmbientCapabilities SecureBits",
     .kind = KEY_LIST},
    {SERVICE,
     "UMask StateDirectoryMode RuntimeDirectoryMode LogsDirectoryMode CacheDirectoryMode "
     "ConfigurationDirectoryMode",
     .kind = KEY_MODE},
    {SERVICE, "RuntimeDirectoryPreserve", KEY_CHOICE, .choices = "yes no restart"},
    {SERVICE, "ProtectSystem", KEY_CHOICE, .choices = "yes no full strict"},
    {SERVICE, "ProtectHome", KEY_CHOICE, .choices = "yes no read-only tmpfs"},
    {SERVICE, "CapabilityBoundingSet RestrictAddressFamilies SystemCallFilter", .kind = KEY_FILTER},
    {SERVICE,
     "LimitNOFILE LimitNPROC LimitSIGPENDING LimitSTACK LimitFSIZE TasksMax MemoryMax MemoryHigh "
     "MemoryLimit",
     KEY_LIMIT, .may_be_empty = true},
};

/* The result has no sections if there is no such key. */
static struct key key_named(const char *name)
{
    if (name[strspn(name, KEY_BYTES)] != '\0') {
        return (struct key){0}; /* quickly, because the text may turn out to be a long log */
    }
    for (size_t i = 0; i < COUNT(keys); i++) {
        if (systemd_list_has(keys[i].names, name)) {
            return keys[i];
        }
    }
    return (struct key){.sections = systemd_other_key_sections(name), .kind = KEY_UNCHECKED};
}

const struct systemd_setting *systemd_unit_setting(const struct systemd_unit *unit, const char *key)
{
    ARRAY_EACH (setting, unit->settings) {
        if (strcmp(setting->key, key) == 0) {
            return setting;
        }
    }
    return NULL;
}

/* Values ----------------------------------------------------------------------------------------*/

static const char *plain_choice(const char *value)
{
    char lower[8] = "";
    for (size_t i = 0; value[i] != '\0' && i < sizeof(lower) - 1; i++) {
        lower[i] = (char)tolower((unsigned char)value[i]);
    }
    if (systemd_list_has("1 y yes t true on", lower)) {
        return "yes";
    }
    return systemd_list_has("0 n no f false off", lower) ? "no" : value;
}

static bool is_valid(const struct key *key, const char *value)
{
    int64_t number;
    uint64_t limits[2];
    if (*value == '\0' && key->may_be_empty) {
        return true;
    }
    switch (key->kind) {
    case KEY_CHOICE: return systemd_list_has(key->choices, value);
    case KEY_TIME: return *value != '\0' && systemd_time_span_read(value, &number);
    case KEY_NUMBER: return slice_to_i64(slice_str(value), &number) == 0;
    case KEY_MODE:
        return *value != '\0' && strspn(value, "01234567") == strlen(value) &&
               strtoul(value, NULL, 8) <= 07777;
    case KEY_LIMIT: return systemd_limit_read(value, limits);
    default: return true;
    }
}

/* Returns the setting of the key, which has the present line as its place. A new one is empty. */
static struct systemd_setting *assigned(struct reading *r, const char *key)
{
    struct systemd_unit *unit = r->unit;
    const struct systemd_setting *old = systemd_unit_setting(unit, key);
    const size_t index = old != NULL ? (size_t)(old - unit->settings.items) : unit->settings.count;
    if (old == NULL) {
        *ARRAY_PUSH(unit->mem, unit->settings) =
            (struct systemd_setting){.key = text_copy(unit->mem, key), .bytes.mem = unit->mem};
    }
    unit->settings.items[index].place = systemd_place_of(r, r->key);
    return &unit->settings.items[index];
}

static void store(struct reading *r, const char *key, const char *value)
{
    struct systemd_setting *setting = assigned(r, key);
    buf_clear(&setting->bytes);
    buf_add_str(&setting->bytes, value);
    setting->value = buf_cstr(&setting->bytes);
}

static void take_list(struct reading *r, const struct key *key, const char *value)
{
    struct systemd_setting *setting = assigned(r, r->key);
    struct buf *list = &setting->bytes;
    if (*value == '\0' && key->kind != KEY_DEPENDENCIES) {
        buf_clear(list);
    }
    if (key->kind == KEY_FILTER && *value == '~') {
        struct slice rest = slice_str(value + 1);
        do {
            buf_add_str(list, list->len > 0 ? " ~" : "~");
            buf_add_slice(list, text_word(&rest));
        } while (rest.len > 0);
    } else if (*value != '\0') {
        buf_printf(list, "%s%s", list->len > 0 ? " " : "", value);
    } else if (strcmp(r->key, "CapabilityBoundingSet") == 0) {
        buf_add_str(list, "none"); /* here, an empty value is the empty set */
    }
    setting->value = buf_cstr(list);
}

/* Takes a value in which systemd resolves specifiers. */
static void take_text(struct reading *r, const struct key *key, const char *value)
{
    const char *text = systemd_resolve(r, value, value);
    if (text == NULL) {
        systemd_report(r, SYSTEMD_IGNORED, value, UNKNOWN_SPECIFIER);
    } else if (key->kind != KEY_TEXT && key->kind != KEY_DIRECTORY) {
        take_list(r, key, text);
    } else if (key->kind == KEY_TEXT || *text == '\0' || r->file->is_template ||
               strspn(text + strspn(text, "-"), "/%") > 0 || systemd_list_has("~ -~", text)) {
        store(r, r->key, text);
    } else {
        systemd_report(r, *text == '-' ? SYSTEMD_IGNORED : SYSTEMD_FATAL, value,
                       "the path must be absolute");
    }
}

static void take_plain(struct reading *r, const struct key *key, const char *value)
{
    const bool is_boolean = key->kind == KEY_CHOICE && systemd_list_has(key->choices, "yes");
    const char *plain = is_boolean ? plain_choice(value) : value;
    if (r->file->is_template && strpbrk(value, "{$`") != NULL) {
        return;
    }
    if (!is_valid(key, plain)) {
        systemd_report(r, SYSTEMD_IGNORED, value,
                       text_printf(r->unit->mem, "%s has no such value in systemd 252", r->key));
    } else if (strcmp(r->key, "TimeoutSec") == 0) {
        store(r, "TimeoutStartSec", plain);
        store(r, "TimeoutStopSec", plain);
    } else if (strcmp(r->key, "StartLimitInterval") == 0) {
        store(r, "StartLimitIntervalSec", plain);
    } else {
        store(r, r->key, plain);
    }
}

/* Keys ------------------------------------------------------------------------------------------*/

static void report_unknown(struct reading *r)
{
    const size_t len = strlen(r->key);
    if (strncmp(r->key, "X-", 2) == 0) {
        return; /* reserved for other programs */
    }
    if (strspn(r->key, UPPER_CASE "_") == len) {
        systemd_report(r, SYSTEMD_IGNORED, r->key, "in a unit, a variable needs `Environment=`");
    } else if (strspn(r->key, KEY_BYTES) < len) {
        systemd_report(r, SYSTEMD_IGNORED, r->key, "it does not begin with a key of systemd");
    } else {
        systemd_report(r, isupper((unsigned char)*r->key) ? SYSTEMD_UNKNOWN_KEY : SYSTEMD_IGNORED,
                       r->key, text_printf(r->unit->mem, "systemd has no key %s", r->key));
    }
}

void systemd_take_key(struct reading *r, const char *value)
{
    const struct key key = key_named(r->key);
    if (key.sections == NULL) {
        report_unknown(r);
        return;
    }
    if (r->section != NULL ? !systemd_list_has(key.sections, r->section) : !r->is_fragment) {
        systemd_report(r, SYSTEMD_IGNORED, r->key,
                       text_printf(r->unit->mem, "%s belongs in %.*s, but is %s %s", r->key,
                                   (int)strcspn(key.sections, " "), key.sections,
                                   r->section != NULL ? "in" : "before",
                                   r->section != NULL ? r->section : "any section header"));
        return;
    }
    switch (key.kind) {
    case KEY_COMMANDS: systemd_take_commands(r, value); break;
    case KEY_VARIABLES: systemd_take_variables(r, value); break;
    case KEY_UNSET: systemd_take_unset(r, value); break;
    case KEY_VARIABLE_FILE:
        if (!systemd_take_variable_file(r, value)) {
            return;
        }
        break;
    case KEY_TEXT:
    case KEY_DIRECTORY:
    case KEY_LIST:
    case KEY_DEPENDENCIES:
    case KEY_FILTER: take_text(r, &key, value); return;
    default: take_plain(r, &key, value); return;
    }
    store(r, r->key, value);
}

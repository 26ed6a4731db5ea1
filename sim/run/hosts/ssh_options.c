/* The settings of ssh_config(5), from options and from the configuration file. */
#include <ctype.h>
#include <fnmatch.h>
#include <strings.h>

#include "base/each.h"
#include "base/text.h"
#include "impl.h"

static const char implemented[] = "connecttimeout connectionattempts serveraliveinterval "
                                  "serveralivecountmax user hostname loglevel requesttty";

/* These are about authentication, encryption and shared connections. Each server is known to the
 * client, accepts its keys, and is found at any port. */
static const char without_effect[] =
    "port batchmode identit* certificatefile password* pubkey* preferredauthentications "
    "kbdinteractive* challengeresponse* gssapi* hostbased* numberofpasswordprompts addkeystoagent "
    "stricthostkeychecking userknownhostsfile globalknownhostsfile checkhostip hostkey* "
    "updatehostkeys hashknownhosts verifyhostkeydns visualhostkey nohostauthenticationforlocalhost "
    "ciphers macs kexalgorithms compression control* forward* exitonforwardfailure tcpkeepalive "
    "protocol ipqos escapechar";

void login_set(struct program *p, struct login *login, const char *key, const char *value)
{
    if (login_get(login, key, NULL) == NULL) {
        vars_put(p->host->mem, &login->settings, key, value);
    }
}

const char *login_get(const struct login *login, const char *key, const char *otherwise)
{
    const char *value = vars_get(login->settings.items, slice_str(key));
    return value != NULL ? value : otherwise;
}

/* Returns the key of a setting in lower case, and adds its values. */
static const char *split_setting(struct mem *mem, const char *text, struct words *values)
{
    const size_t len = strcspn(text, "= \t");
    char *key = mem_strdup(mem, text, len);
    for (size_t i = 0; i < len; i++) {
        key[i] = (char)tolower((unsigned char)key[i]);
    }
    (void)words_add_split(mem, slice_str(text + len + strspn(text + len, "= \t")), values);
    return key;
}

static bool is_harmless(const char *key, const char *value)
{
    if (strcmp(key, "addressfamily") == 0) {
        return strcasecmp(value, "inet6") != 0;
    }
    const bool is_off = strcmp(value, "none") == 0 && strcmp(key, "sessiontype") != 0;
    return is_off || word_is_in(key, without_effect);
}

static void take_setting(struct program *p, struct login *login, const char *text)
{
    struct words values = {0};
    const char *key = split_setting(p->host->mem, text, &values);
    if (values.count == 0) {
        program_fail(p, SSH_FAILED, "command-line line 0: no argument after keyword \"%s\"", key);
    } else if (strcmp(key, "sendenv") == 0) {
        words_add_all(p->host->mem, &login->sent_names, values.items);
    } else if (word_is_in(key, implemented)) {
        login_set(p, login, key, values.items[0]);
    } else if (!is_harmless(key, values.items[0])) {
        program_refuse(p, "the option -o %.*s of %s", (int)strlen(key), text, p->name);
    }
}

bool login_take_option(struct program *p, struct login *login)
{
    if (option_is(p, "-o")) {
        take_setting(p, login, p->value);
    } else if (option_is(p, "-F")) {
        login->config_path = p->value;
    } else {
        return option_is(p, "-4 -A -C -c -i -v");
    }
    words_add_all(p->host->mem, &login->options, (const char *[]){p->option, p->value, NULL});
    return true;
}

static bool host_matches(const struct words *patterns, const char *host)
{
    bool matches = false;
    ARRAY_EACH (pattern, *patterns) {
        if (**pattern == '!' && fnmatch(*pattern + 1, host, 0) == 0) {
            return false;
        }
        matches |= fnmatch(*pattern, host, 0) == 0;
    }
    return matches;
}

void login_read_config(struct program *p, struct login *login, const char *host)
{
    struct journal *journal = p->host->journal;
    const char *home = vars_get(p->agent->command.vars, slice_str("HOME"));
    const char *path = login->config_path;
    struct buf text = {.mem = journal->mem};
    bool applies = true;
    if (path == NULL) {
        (void)agent_read_file(
            p->agent, text_printf(journal->mem, "%s/.ssh/config", home != NULL ? home : ""), &text);
        buf_add_str(&text, "\nHost *\nSendEnv LANG LC_*\n"); /* of Debian's /etc/ssh/ssh_config */
    } else if (!word_is_in(path, "none /dev/null") &&
               agent_read_file(p->agent, program_path(p, path), &text) != 0) {
        program_refuse(p, "-F with %s, which the machine lacks", path);
    }
    for (struct slice rest = buf_slice(&text); rest.len > 0;) {
        const char *line = journal_shared(journal, text_trim(text_line(&rest)));
        struct words values = {0};
        const char *key = split_setting(journal->mem, line, &values);
        if (strcmp(key, "host") == 0) {
            applies = host_matches(&values, host);
        } else if (*line != '\0' && *line != '#' && (applies || strcmp(key, "match") == 0)) {
            take_setting(p, login, line);
        }
    }
    buf_fini(&text);
}

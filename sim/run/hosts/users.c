/* The accounts of a machine. Each user has a group with the same name and ID.
 *
 * A name in `ssh NAME@HOST` gets an account with a home, up to USERS_MAX. The account is added only
 * to the original /etc/passwd, so a script that has changed that file has to create it itself. */
#include "base/text.h"
#include "impl.h"

#define SERVICE_ID     101
#define FIRST_LOGIN_ID 1000
#define USERS_MAX      16
#define USER_BYTES_MAX 32
#define USER_BYTES     "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."
/* Every Debian server has these. */
#define SYSTEM_GROUPS                                                                   \
    "daemon:x:1:\nbin:x:2:\nsys:x:3:\nadm:x:4:\ntty:x:5:\ndisk:x:6:\nsudo:x:27:\n"      \
    "www-data:x:33:\nshadow:x:42:\nstaff:x:50:\nusers:x:100:\nsystemd-journal:x:190:\n" \
    "nogroup:x:65534:\n"

static void add_account(struct buf *users, struct buf *groups, struct account account)
{
    buf_printf(users, "%s:x:%u:%u::%s:%s\n", account.name, account.id, account.id, account.home,
               account.shell);
    buf_printf(groups, "%s:x:%u:\n", account.name, account.id);
}

static const char *service_name(const struct host *host)
{
    return strcmp(host->hosts->spec.user, "root") != 0 ? host->hosts->spec.user : "etcd";
}

static struct account login_at(const struct host *host, size_t index)
{
    const char *name = host->users.items[index];
    return (struct account){FIRST_LOGIN_ID + (uint32_t)index, name,
                            text_printf(host->journal->mem, "/home/%s", name), BASH_PATH,
                            FIRST_LOGIN_ID + (uint32_t)index};
}

static void write_accounts(struct host *host)
{
    struct buf users = {.mem = host->mem};
    struct buf groups = {.mem = host->mem};
    add_account(&users, &groups, (struct account){0, "root", "/root", BASH_PATH, 0});
    /* An account with another name is not that of the package, and may be the operator's own. */
    const char *shell = strcmp(service_name(host), "etcd") == 0 ? "/usr/sbin/nologin" : BASH_PATH;
    add_account(&users, &groups,
                (struct account){SERVICE_ID, service_name(host), ETCD_HOME, shell, SERVICE_ID});
    buf_add_str(&users, "nobody:x:65534:65534:nobody:/nonexistent:/usr/sbin/nologin\n");
    buf_add_str(&groups, SYSTEM_GROUPS);
    for (size_t i = 0; i < host->users.count; i++) {
        add_account(&users, &groups, login_at(host, i));
    }
    files_add(host, "/etc/passwd", INSTALLED_TEXT, buf_cstr(&users));
    files_add(host, "/etc/group", INSTALLED_TEXT, buf_cstr(&groups));
}

void users_install(struct host *host)
{
    host->files.data_user = strcmp(host->hosts->spec.user, "root") != 0 ? SERVICE_ID : 0;
    write_accounts(host);
}

void users_add(struct host *host, const char *name)
{
    const size_t len = strlen(name);
    bool is_known = word_is_in(name, "root nobody") || strcmp(name, service_name(host)) == 0;
    for (size_t i = 0; i < host->users.count; i++) {
        is_known |= strcmp(name, host->users.items[i]) == 0;
    }
    if (is_known || len == 0 || len > USER_BYTES_MAX || name[0] == '.' ||
        strspn(name, USER_BYTES) < len || host->users.count == USERS_MAX) {
        return;
    }
    words_add(host->mem, &host->users, name);
    write_accounts(host);
    const struct account account = login_at(host, host->users.count - 1);
    files_add(host, account.home, INSTALLED_DIRECTORY, NULL)->owner = account.id;
}

bool users_find(struct host *host, struct agent *agent, const char *name, struct account *account)
{
    struct buf text = {.mem = host->mem};
    bool is_found = false;
    (void)agent_read_file(agent, "/etc/passwd", &text);
    buf_add_str(&text, "\nroot:x:0:0::/root:\n"); /* which an image may lack */
    for (struct slice rest = buf_slice(&text); rest.len > 0 && !is_found;) {
        enum {
            NAME,
            ID = 2,
            GROUP,
            HOME = 5,
            SHELL
        };
        struct slice line = text_line(&rest);
        struct slice fields[SHELL + 1];
        uint64_t id = 0;
        uint64_t group = 0;
        for (int i = 0; i <= SHELL; i++) {
            fields[i] = slice_cut(&line, ':');
        }
        is_found = (slice_eq_str(fields[NAME], name) || slice_eq_str(fields[ID], name)) &&
                   slice_to_u64(fields[ID], &id) == 0 && slice_to_u64(fields[GROUP], &group) == 0;
        if (is_found) {
            *account =
                (struct account){(uint32_t)id, journal_shared(host->journal, fields[NAME]),
                                 journal_shared(host->journal, fields[HOME]),
                                 journal_shared(host->journal, fields[SHELL]), (uint32_t)group};
            if (word_is_in(account->shell, BASH_PATH) || *account->shell == '\0') {
                account->shell = files_login_shell(agent);
            }
        }
    }
    buf_fini(&text);
    return is_found;
}

struct account users_caller(const struct program *p)
{
    const char *id = text_printf(p->host->journal->mem, "%u", p->agent->command.user);
    struct account account = {
        .id = p->agent->command.user, .name = id, .home = "/", .shell = "/bin/sh"};
    (void)users_find(p->host, p->agent, id, &account);
    return account;
}

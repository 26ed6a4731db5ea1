/* The accounts of a machine. Each user has a group with the same name and ID. */
#include "base/text.h"
#include "impl.h"

#define SERVICE_ID     101
#define FIRST_LOGIN_ID 1000
#define USERS_MAX      16
#define USER_BYTES_MAX 32
#define USER_BYTES     "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

static void add_account(struct buf *users, struct buf *groups, struct account account)
{
    buf_printf(users, "%s:x:%u:%u::%s:/bin/bash\n", account.name, account.id, account.id,
               account.home);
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
                            journal_text(host->journal, "/home/%s", name)};
}

static void write_accounts(struct host *host)
{
    struct buf users = {.mem = host->mem};
    struct buf groups = {.mem = host->mem};
    add_account(&users, &groups, (struct account){0, "root", "/root"});
    add_account(&users, &groups, (struct account){SERVICE_ID, service_name(host), ETCD_HOME});
    buf_add_str(&users, "nobody:x:65534:65534:nobody:/nonexistent:/usr/sbin/nologin\n");
    buf_add_str(&groups, "nogroup:x:65534:\n");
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
            HOME = 5
        };
        struct slice line = text_line(&rest);
        struct slice fields[HOME + 1];
        uint64_t id = 0;
        for (int i = 0; i <= HOME; i++) {
            fields[i] = slice_cut(&line, ':');
        }
        is_found = (slice_eq_str(fields[NAME], name) || slice_eq_str(fields[ID], name)) &&
                   slice_to_u64(fields[ID], &id) == 0;
        if (is_found) {
            *account = (struct account){(uint32_t)id, journal_shared(host->journal, fields[NAME]),
                                        journal_shared(host->journal, fields[HOME])};
        }
    }
    buf_fini(&text);
    return is_found;
}

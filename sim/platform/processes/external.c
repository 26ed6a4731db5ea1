/* The user's own programs as real processes: their directories and addresses, and which of them has
 * opened a connection. */
#include <errno.h>
#include <sys/stat.h>

#include "base/duration.h"
#include "impl.h"

/* How long programs may clean up at the end of a run. A database would leave its shared memory. */
#define FAREWELL_NS (3 * SEC_NS)

/* It lies beside the machine's, which a power failure would empty. */
void external_add_directory(struct real_machine *m, struct buf *out)
{
    size_t from = out->len;
    buf_printf(out, "%s-own", m->dir);
    if (mkdir(buf_cstr(out) + from, 0700) != 0 && errno != EEXIST) {
        loop_check(processes_of(&m->machine), -errno, "create a directory in TMPDIR");
    }
}

/* Its middle is the number of a port that this run has reserved, so no other run has the address.
 */
static void add_addresses(struct real_machine *m, struct slice list, struct buf *out)
{
    struct addresses *addresses = &processes_of(&m->machine)->addresses;
    unsigned port = addresses_get(addresses, slice_str("instances"))->ports[SIDE_OUTER];
    while (list.len > 0) {
        struct slice last = slice_cut(&list, ',');
        while (slice_find(last, '.') >= 0) {
            (void)slice_cut(&last, '.');
        }
        buf_printf(out, "127.%u.%u.%.*s%s", port >> 8, port & 0xFF, (int)last.len,
                   (const char *)last.ptr, list.len > 0 ? "," : "");
    }
}

bool external_translate(struct real_machine *m, struct slice name, struct slice value,
                        struct buf *out)
{
    if (slice_eq_str(name, "QUORATE_DIR")) {
        external_add_directory(m, out);
    } else if (slice_eq_str(name, "QUORATE_HOST") || slice_starts_with(name, "QUORATE_HOSTS_")) {
        add_addresses(m, value, out);
    } else if (slice_eq_str(name, "QUORATE_LISTEN")) {
        /* No proxy is in between: the instance listens on the port that clients dial. */
        addresses_to_real(&processes_of(&m->machine)->addresses, value, SIDE_OUTER, out);
    } else if (slice_eq_str(value, TASK_ASSERTIONS) || slice_eq_str(value, TASK_HISTORY)) {
        char path[PATH_MAX];
        reports_path(m, slice_eq_str(value, TASK_HISTORY) ? REPORT_HISTORY : REPORT_ASSERTIONS,
                     path);
        buf_add_str(out, path);
    } else {
        return false;
    }
    return true;
}

/* Returns the task one of whose processes has the socket; NULL: none. The first round is quick. */
static struct real_task *owner_of(struct processes *p, uint32_t inode)
{
    for (int round = 0; round < 2 && inode != 0; round++) {
        list_each (it, &p->children) {
            struct real_task *t = container_of(it, struct real_task, link);
            if (t->external && (round == 0 ? procfs_has_socket(child_pid(t->child), inode)
                                           : child_has_socket(t->child, inode))) {
                return t;
            }
        }
    }
    return NULL;
}

uint32_t external_dialler(struct processes *p, const struct sockaddr_in *from,
                          const struct sockaddr_in *to, const struct machine *member,
                          struct traffic **traffic)
{
    const struct machine *outside =
        p->options.outside != NULL ? machine_find(&p->platform, p->options.outside) : NULL;
    uint32_t inode = procfs_socket_inode(from, to);
    struct real_task *owner = owner_of(p, inode);
    struct real_task *beside = NULL;
    bool instances = false;
    list_each (it, &p->children) {
        struct real_task *t = container_of(it, struct real_task, link);
        bool is_outside = outside != NULL && t->task.machine == outside;
        beside = t->external && is_outside ? t : beside;
        instances = instances || (t->external && !is_outside);
    }
    /* The socket is closed already. It may be that of an instance that is cut off. */
    if (owner == NULL && instances && procfs_socket_inode(from, to) == 0) {
        return 0;
    }
    owner = owner != NULL ? owner : beside; /* also for a container that the command has started */
    if (owner == NULL) {
        return outside != NULL ? machine_number(outside) : 0;
    }
    owner->task.connections++;
    *traffic = traffic_new(p->platform.mem, &p->engine, owner->task.number, member->name);
    return machine_number(owner->task.machine);
}

void external_look(struct proxy *proxy, struct traffic *traffic, bool answer, struct slice bytes)
{
    struct processes *p = container_of(proxy, struct processes, proxy);
    if (!p->finished && engine_traced(&p->engine)) {
        engine_move_clock(&p->engine, processes_now(p));
        (void)traffic_read(traffic, answer, bytes);
    }
}

void external_finish(struct processes *p)
{
    int64_t deadline_ns = processes_now(p) + FAREWELL_NS;
    list_each (it, &p->children) {
        struct real_task *t = container_of(it, struct real_task, link);
        if (t->external && !t->stopped) {
            child_signal(t->child, SIGTERM);
        }
        if (t->external && machine_of(t)->paused) {
            child_signal_all(t->child, SIGCONT);
        }
    }
    list_each (it, &p->children) {
        struct real_task *t = container_of(it, struct real_task, link);
        if (t->external) {
            child_wait_for_end(t->child, deadline_ns - processes_now(p));
        }
    }
}

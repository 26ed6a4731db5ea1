/* Single steps of advice, with commands for the user's own members. Every word from the user's
 * files is quoted, because these commands are pasted into a shell.
 *
 * The steps for a static pod assume the paths of kubeadm. */
#include <ctype.h>

#include "base/assert.h"
#include "base/text.h"
#include "plan/plan.h"
#include "state_impl.h"

#define MANIFEST        "/etc/kubernetes/manifests/etcd.yaml"
#define PARKED_MANIFEST "/etc/kubernetes/etcd.yaml"

static void add_step(struct advice *a, bool is_condition, struct buf *text)
{
    ASSERT(a->depth == 0);
    *ARRAY_PUSH(text->mem, a->steps) = (struct advice_step){
        .text = buf_cstr(text), .commands = {.mem = text->mem}, .is_condition = is_condition};
}

void advise(struct advice *a, const char *format, ...)
{
    struct buf text = {.mem = a->profile->mem};
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    add_step(a, false, &text);
}

void advise_if(struct advice *a, const char *format, ...)
{
    struct buf text = {.mem = a->profile->mem};
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    advice_finish(a);
    add_step(a, true, &text);
}

static struct buf *last_commands(struct advice *a)
{
    ASSERT(a->steps.count > 0);
    return &a->steps.items[a->steps.count - 1].commands;
}

static void add_lines(struct advice *a, const char *lines)
{
    for (struct slice rest = slice_str(lines); rest.len > 0;) {
        buf_printf(last_commands(a), "%*s", (int)(2 * a->depth), "");
        buf_add_slice(last_commands(a), slice_cut(&rest, '\n'));
        buf_add_str(last_commands(a), "\n");
    }
}

/* `set -e` would close the terminal into which a step is pasted, so commands are joined by &&. */
void advise_command(struct advice *a, const char *format, ...)
{
    static const char block[] = "; then\n";
    struct buf *commands = last_commands(a);
    struct buf text = {.mem = a->profile->mem};
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    bool begins_block =
        commands->len >= strlen(block) &&
        slice_eq_str(slice_from(buf_slice(commands), commands->len - strlen(block)), block);
    if (commands->len > 0 && !begins_block) {
        commands->len--;
        buf_add_str(commands, " &&\n");
    }
    add_lines(a, buf_cstr(&text));
}

void advise_block(struct advice *a, const char *format, ...)
{
    struct buf test = {.mem = a->profile->mem};
    va_list args;
    va_start(args, format);
    buf_vprintf(&test, format, args);
    va_end(args);
    advise_command(a, "if %s; then", buf_cstr(&test));
    a->depth++;
}

void advise_block_end(struct advice *a)
{
    ASSERT(a->depth > 0);
    a->depth--;
    add_lines(a, "fi");
}

void advise_ok(struct advice *a)
{
    advise_command(a, "echo ok");
    a->has_checks = true;
}

void advise_block_ok(struct advice *a)
{
    advise_ok(a);
    ASSERT(a->depth > 0);
    a->depth--;
    add_lines(a, "else echo 'This step was done before.'; fi");
}

void advice_conclude(struct advice *a)
{
    if (a->may_stop) {
        advise_if(a, "Only if a step has printed Stop:");
        advise(a,
               "Change nothing more, and keep every data directory. Save `snapshot status 2>&1` of "
               "that member's database as NAME/revision, and run a new checkup. If that has the "
               "same steps, the member may have writes that the cluster lacks. Look at them with "
               "the script `read-copy` of the checkup's guide before you give up its data.");
    }
    advice_finish(a);
}

const struct profile_member *advice_contact(const struct advice *a, const struct profile_member *m)
{
    return a->effects.reference != NULL ? a->effects.reference : profile_contact(a->profile, m);
}

void advise_etcdctl(struct advice *a, const struct profile_member *via, const char *format, ...)
{
    struct buf words = {.mem = a->profile->mem};
    va_list args;
    va_start(args, format);
    buf_vprintf(&words, format, args);
    va_end(args);
    advise_command(a, "etcdctl --endpoints=%s %s", advice_endpoint(a, via), buf_cstr(&words));
}

const char *advice_quoted(const struct advice *a, const char *word)
{
    struct buf out = {.mem = a->profile->mem};
    text_shell_word(&out, word);
    return buf_cstr(&out);
}

static const char *variable_name(struct mem *mem, const char *name)
{
    struct buf out = {.mem = mem};
    for (const uint8_t *c = (const uint8_t *)name; *c != '\0'; c++) {
        buf_add_u8(&out, isalnum(*c) ? (uint8_t)toupper(*c) : '_');
    }
    return buf_cstr(&out);
}

/* The shell refuses the command until the variable is set. */
static const char *known_or_variable(const struct advice *a, const struct profile_member *m,
                                     const char *value, const char *what)
{
    struct mem *mem = a->profile->mem;
    if (value != NULL && *value != '\0') {
        return advice_quoted(a, value);
    }
    ASSERT(m->name != NULL);
    const char *scheme = strstr(m->name, "://");
    return text_printf(mem, "\"${%s_%s:?}\"", variable_name(mem, what),
                       variable_name(mem, scheme != NULL ? scheme + strlen("://") : m->name));
}

const char *advice_name(const struct advice *a, const struct profile_member *m)
{
    return known_or_variable(a, m, m->lacks_name ? NULL : m->name, "name");
}

uint32_t advice_bit(const struct advice *a, const struct profile_member *m)
{
    return 1U << (m - a->profile->members);
}

const char *advice_tag(const struct advice *a)
{
    return text_printf(a->profile->mem, "%06x", (unsigned)(a->profile->input_hash & 0xffffff));
}

const char *advice_snapshot_tool(const struct advice *a)
{
    if (a->profile->version == NULL) {
        return "\"$(command -v etcdutl || echo etcdctl)\"";
    }
    return version_is_before(a->profile->version, "3.5.0") ? "etcdctl" : "etcdutl";
}

const char *advice_endpoint(struct advice *a, const struct profile_member *m)
{
    a->asks_silent |= profile_member_is_silent(m) && (a->effects.started & advice_bit(a, m)) == 0;
    return known_or_variable(a, m, profile_endpoint(a->profile, m), "url");
}

const char *advice_peer_urls(const struct advice *a, const struct profile_member *m)
{
    const char *own = resolved_setting(m->settings, "initial-advertise-peer-urls");
    const char *urls = own != NULL ? own : m->peer_urls;
    bool is_useless = member_is_stranded(a->profile, m) && plan_urls_are_loopback(urls);
    return known_or_variable(a, m, is_useless ? NULL : urls, "peer-url");
}

const char *advice_directory(const struct advice *a, const struct profile_member *m,
                             const char *flag)
{
    const char *path = m->settings != NULL ? settings_volume(m->settings, flag).host_path : NULL;
    return known_or_variable(a, m, path, flag);
}

static const struct settings *settings_for(const struct advice *a, const struct profile_member *m)
{
    return m != NULL && m->settings != NULL ? m->settings : a->profile->settings;
}

const char *advice_setting(const struct advice *a, const struct profile_member *m, const char *name,
                           const char *value)
{
    struct mem *mem = a->profile->mem;
    const struct setting_list *list = &settings_for(a, m)->list;
    enum setting_source source = SETTING_FLAG;
    for (size_t i = 0; i < list->count; i++) {
        source = list->items[i].source;
        if (strcmp(list->items[i].name, name) == 0) {
            break;
        }
    }
    switch (source) {
    case SETTING_VARIABLE: return text_printf(mem, "`ETCD_%s=%s`", variable_name(mem, name), value);
    case SETTING_KEY: return text_printf(mem, "`%s: %s`", name, value);
    default: return text_printf(mem, "`--%s=%s`", name, value);
    }
}

/* The unit of another member, and a file that was saved under another name, do not tell it. */
static const char *unit_of(const struct advice *a, const struct profile_member *m)
{
    const char *path =
        m->settings != NULL && m->settings->unit_path != NULL ? m->settings->unit_path : "";
    const char *slash = strrchr(path, '/');
    const char *file = slash != NULL ? slash + 1 : path;
    const char *ending = strrchr(file, '.');
    bool is_known = ending != NULL && strcmp(ending, ".service") == 0;
    return known_or_variable(a, m, is_known ? file : NULL, "unit");
}

/* `ls` fails if the manifest is elsewhere, and the pod therefore keeps running. */
static void stop_static_pod(struct advice *a, const struct profile_member *m, const char *unless)
{
    advise(a,
           "On %s, stop etcd by moving its manifest, which the kubelet notices within 20 seconds. "
           "Until etcd starts again, its settings are in " PARKED_MANIFEST ".",
           m->name);
    if (unless != NULL) {
        advise_block(a, "[ ! -e %s ]", unless);
    }
    advise_command(a, "{ [ ! -e " MANIFEST " ] ||\n  mv -b " MANIFEST " " PARKED_MANIFEST "; }");
    advise_command(a, "ls " PARKED_MANIFEST " && " KUBELET_PAUSE);
    if (unless != NULL) {
        advise_block_end(a);
    }
}

void advise_stop(struct advice *a, const struct profile_member *m, const char *unless)
{
    enum launcher launcher = settings_for(a, m)->launcher;
    struct mem *mem = a->profile->mem;
    if (launcher == LAUNCHER_KUBELET) {
        stop_static_pod(a, m, unless);
        return;
    }
    const char *guard = unless != NULL ? text_printf(mem, "[ -e %s ] || ", unless) : "";
    bool has_command = launcher == LAUNCHER_SYSTEMD;
    advise(a, "On %s, stop etcd and wait until its process is gone.%s", m->name,
           unless != NULL && !has_command ? text_printf(mem, " Skip this if %s exists.", unless)
                                          : "");
    if (has_command) {
        advise_command(a, "%ssystemctl stop %s", guard, unit_of(a, m));
    }
}

void advise_managed_stop(struct advice *a, const struct profile_member *m)
{
    advise(a,
           "On %s, stop etcd: with k3s or RKE2 the service, and then its remaining containers; "
           "with RKE its container. Skip this with Talos.",
           m->name);
}

static bool has_start_command(const struct advice *a, const struct profile_member *m)
{
    enum launcher launcher = settings_for(a, m)->launcher;
    return launcher == LAUNCHER_SYSTEMD || launcher == LAUNCHER_KUBELET;
}

static void add_start_command(struct advice *a, const struct profile_member *m)
{
    enum launcher launcher = settings_for(a, m)->launcher;
    if (launcher == LAUNCHER_SYSTEMD) {
        /* etcd reports readiness only once it has a quorum. */
        advise_command(a, "systemctl daemon-reload && systemctl start --no-block %s",
                       unit_of(a, m));
    } else if (launcher == LAUNCHER_KUBELET) {
        advise_command(a, "{ [ -e " MANIFEST " ] ||\n  mv " PARKED_MANIFEST " " MANIFEST "; }");
    }
    a->effects.started |= advice_bit(a, m);
}

void advise_start(struct advice *a, const struct profile_member *m, const char *needed)
{
    if (has_start_command(a, m)) {
        advise(a, "On %s, start etcd.", m->name);
        advise_command(a, "ls -d %s", needed);
    } else {
        advise(a, "On %s, start etcd, but only if `ls -d %s` succeeds.", m->name, needed);
    }
    add_start_command(a, m);
}

void advise_checked_start(struct advice *a, const struct profile_member *m, const char *check)
{
    advise(a, "On %s, start etcd%s. %s", m->name,
           has_start_command(a, m) ? "" : " if these commands print ok", check);
}

void advise_checked_start_end(struct advice *a, const struct profile_member *m)
{
    add_start_command(a, m);
    advise_ok(a);
}

void advise_stop_and_start(struct advice *a, const struct profile_member *m)
{
    advise_stop(a, m, NULL);
    advise_checked_start(
        a, m,
        !advice_keeps_copy(a, m)
            ? "The commands check that it still has its data."
            : text_printf(a->profile->mem,
                          "The commands check that it still has its data, and save all that it "
                          "holds in %s, "
                          "because the logs do not show that the other members have kept theirs.",
                          advice_saved_copy(a, m)));
    advise_intact_data(a, m);
    advise_checked_start_end(a, m);
}

void advise_wait(struct advice *a, const struct profile_member *m)
{
    /* `endpoint health` fails during an alarm. */
    bool has_alarm = a->profile->no_space_alarm || a->profile->corrupt_alarm;
    a->effects.started |= advice_bit(a, m);
    a->effects.left &= ~advice_bit(a, m);
    a->effects.needs_comparison = true;
    advise(a, "Continue only when %s serves again.", m->name);
    advise_etcdctl(a, m, "--command-timeout=60s %s", has_alarm ? "alarm list" : "endpoint health");
}

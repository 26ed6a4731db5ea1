/* The life of one pod: its container, its restarts with back-off, and its deletion. */
#include <ctype.h>

#include "base/duration.h"
#include "base/macros.h"
#include "journal/exit_output.h"
#include "pods/container.h"
#include "pods/network.h"
#include "timeline/instances.h"
#include "timeline/stand_in.h"

/* As with a kubelet: the first restart follows at once, and later ones after twice the time. */
#define FIRST_RESTART_NS SEC_NS
#define BACKOFF_NS       (10 * SEC_NS)
#define BACKOFF_MAX_NS   (5 * MIN_NS)
#define BACKOFF_RESET_NS (10 * MIN_NS)

#define TAIL_LINES       8
#define TAIL_BYTES       16384
#define LINES_KEPT       1000

static const struct pod_commands *commands_of(const struct pod *pod)
{
    return &pod->t->journal->options.apps.member;
}

static void tell(struct pod *pod, const char *text)
{
    journal_add_member_row(pod->t->journal, ROW_PLAIN, ROW_SAYS_OTHER, pod->m->index, text);
}

static void note_future(struct pod *pod)
{
    pod->m->view->kept_down = !pod_is_wanted(pod) || pod->state == POD_ENDED;
}

static void set_state(struct pod *pod, enum pod_state state)
{
    const bool changes_dns =
        (state == POD_ABSENT) != (pod->state == POD_ABSENT) || pod->is_ready != (state == POD_RUNS);
    pod->is_ready = state == POD_RUNS;
    engine_cancel(pod->t->engine, &pod->due);
    pod->state = state;
    note_future(pod);
    pod->t->changed = true;
    if (changes_dns) {
        pods_publish(pod->t);
    }
}

static void wait_then(struct pod *pod, int64_t wait_ns, void (*run)(struct engine_event *event))
{
    pod->due.run = run;
    pod->due.kind = ENGINE_STEP;
    engine_set(pod->t->engine, &pod->due, journal_now(pod->t->journal) + wait_ns);
}

/* Commands --------------------------------------------------------------------------------------*/

/* Appends the line without the escape sequences that colour it. */
static void add_plain(struct buf *out, struct slice line)
{
    for (size_t i = 0; i < line.len; i++) {
        size_t end = i + 2;
        if (slice_starts_with(slice_from(line, i), "\x1b[")) {
            while (end < line.len && (isdigit(line.ptr[end]) || line.ptr[end] == ';')) {
                end++;
            }
            i = end;
        } else {
            buf_add_u8(out, line.ptr[i]);
        }
    }
}

static void on_line(struct task *task, struct slice line, void *data)
{
    struct pod *pod = ((struct pod_command *)data)->pod;
    struct journal *journal = pod->t->journal;
    if (journal->phase == RUN_OVER || line.len == 0) {
        return;
    }
    struct buf plain = {.mem = journal->mem};
    add_plain(&plain, line);
    const char *shown = app_shown(pod->t, buf_slice(&plain));
    buf_fini(&plain);
    if (pod->tail.len > (size_t)2 * TAIL_BYTES) {
        buf_consume(&pod->tail, TAIL_BYTES);
    }
    buf_printf(&pod->tail, "%s\n", shown);
    if (pod->lines++ < LINES_KEPT) {
        journal_add_row(journal, ROW_STORY, task->name, shown);
    }
}

const char *pod_tail(struct pod *pod)
{
    return journal_copy(pod->t->journal,
                        last_lines_of(slice_str(buf_cstr(&pod->tail)), TAIL_LINES));
}

/* `start` has what is particular to the command. Returns false if the machine has no power. */
static bool run_command(struct pod_command *command, struct text_list args, struct task_start start)
{
    struct pod *pod = command->pod;
    start.external = true;
    container_enter(pod, &pod->manifest->container, &start);
    start.args = args.items;
    start.arg_count = args.count;
    start.vars = pod->vars.items;
    start.var_count = pod->vars.count;
    start.listener = app_decoder_begin(&command->decoder);
    start.printed = on_line;
    start.data = command;
    return task_start(command->task, &start);
}

static const char *end_words(struct pod *pod, const struct task *task)
{
    const int code = task->exit_code;
    return journal_text(pod->t->journal, code >= 0 ? "with code %d" : "by signal %d",
                        code >= 0 ? code : -code);
}

/* The container ---------------------------------------------------------------------------------*/

static void on_etcd_served(struct member *m, void *data)
{
    (void)m;
    ((struct pod *)data)->etcd_exit = NULL;
}

/* The default log of etcd 3.4 has lines such as "TIME C | etcdmain: MESSAGE". */
static const char *without_header(const char *line)
{
    const char *bar = strstr(line, " | ");
    const char *colon = bar != NULL ? strstr(bar, ": ") : NULL;
    return colon != NULL && isdigit((unsigned char)line[0]) ? colon + 2 : line;
}

static void on_etcd_ended(struct member *m, void *data)
{
    struct pod *pod = data;
    note_future(pod);
    if (!m->view->stopping && m->node->state == TASK_EXITED) {
        pod->etcd_exit = without_header(logged_last(pod->t->mem, m->view, 1));
        pod->etcd_code = m->node->exit_code;
    }
}

static void on_container_ended(struct task *task, void *data);

static void start_container(struct pod *pod)
{
    struct task_start start = {.ended = on_container_ended};
    if (pod->state == POD_ABSENT) {
        pod->manifest = pod->t->pods->manifest;
        pod_assign_address(pod);
        pod->generation++;
        pod_configure(pod, &pod->manifest->container);
        pod->exits = 0;
    }
    container_prepare(pod, &pod->manifest->container);
    timeline_expect_exec(
        pod->t, pod->m,
        (struct exec_hooks){.served = on_etcd_served, .ended = on_etcd_ended, .data = pod}, &start);
    pod->started_ns = journal_now(pod->t->journal);
    const bool runs = run_command(&pod->container, pod->manifest->container.args, start);
    set_state(pod, runs ? POD_RUNS : POD_HALTED);
}

static void on_backoff_over(struct engine_event *event)
{
    start_container(container_of(event, struct pod, due));
}

static int64_t backoff_ns(size_t exits)
{
    return exits == 1 ? FIRST_RESTART_NS : MIN(BACKOFF_NS << MIN(exits - 2, 8), BACKOFF_MAX_NS);
}

static void follow_policy(struct pod *pod)
{
    struct journal *journal = pod->t->journal;
    const struct task *task = pod->container.task;
    const enum restart_policy policy = commands_of(pod)->restart;
    pod->exits = journal_now(journal) - pod->started_ns < BACKOFF_RESET_NS ? pod->exits + 1 : 1;
    if (policy == POLICY_NEVER || (policy == POLICY_ON_FAILURE && task->exit_code == 0)) {
        tell(pod, journal_text(journal, "its command exits %s, and is not restarted",
                               end_words(pod, task)));
        set_state(pod, POD_ENDED);
        return;
    }
    tell(pod, journal_text(journal, "its command exits %s, and restarts in %llds",
                           end_words(pod, task), (long long)(backoff_ns(pod->exits) / SEC_NS)));
    set_state(pod, POD_WAITS);
    wait_then(pod, backoff_ns(pod->exits), on_backoff_over);
}

static void finish_deletion(struct pod *pod)
{
    set_state(pod, POD_ABSENT);
    if (pod->follows_itself) {
        pod->follows_itself = false;
        start_container(pod);
    }
    member_finish_stop(pod->t, pod->m);
}

static void on_container_ended(struct task *task, void *data)
{
    struct pod *pod = ((struct pod_command *)data)->pod;
    if (pod->t->journal->phase == RUN_OVER) {
        return;
    }
    app_decoder_end(&pod->container.decoder);
    engine_digest(pod->t->engine, (uint64_t)task->exit_code);
    task_signal(pod->pre_stop.task, SIGNAL_KILL); /* it runs in the container */
    if (pod->state == POD_STOPS) {
        finish_deletion(pod);
    } else if (task->state == TASK_KILLED) {
        set_state(pod, POD_HALTED);
    } else {
        follow_policy(pod);
    }
}

/* Called wherever Quorate would start the member. Only a step cuts a back-off short. */
static void on_start_wanted(struct member *m, void *data)
{
    struct pod *pod = data;
    const bool is_step = pod->t->journal->phase == RUN_TIMELINE;
    (void)m;
    note_future(pod);
    if (!pod_is_wanted(pod)) {
        return;
    }
    if (pod->state == POD_STOPS) {
        pod->follows_itself = true;
    } else if (pod->state == POD_ABSENT || pod->state == POD_HALTED ||
               (is_step && pod->state != POD_RUNS)) {
        start_container(pod);
    }
}

void pod_recover(struct pod *pod, bool resets_backoff)
{
    machine_power(pod->m->host, true);
    pod_signal(pod, SIGNAL_RESUME);
    if (resets_backoff && pod->state != POD_ENDED) {
        pod->exits = 0;
    }
    if (resets_backoff && pod->state == POD_WAITS) {
        start_container(pod);
    }
    on_start_wanted(pod->m, pod);
}

/* Stops -----------------------------------------------------------------------------------------*/

static void on_grace_over(struct engine_event *event)
{
    struct pod *pod = container_of(event, struct pod, due);
    tell(pod, "its pod is killed at the end of the grace period");
    pod_halt(pod);
}

static void on_pre_stop_ended(struct task *task, void *data)
{
    struct pod *pod = ((struct pod_command *)data)->pod;
    if (pod->t->journal->phase == RUN_OVER) {
        return;
    }
    app_decoder_end(&pod->pre_stop.decoder);
    if (task->state == TASK_EXITED && task->exit_code != 0) {
        tell(pod, journal_text(pod->t->journal, "its --pre-stop command exits %s",
                               end_words(pod, task)));
    }
    if (task->state == TASK_EXITED) {
        task_signal(pod->container.task, SIGNAL_STOP_MAIN);
    }
}

void pod_delete(struct pod *pod)
{
    pod->follows_itself = false;
    if (pod->state == POD_STOPS) {
        return;
    }
    if (pod->state != POD_RUNS) {
        finish_deletion(pod);
        return;
    }
    set_state(pod, POD_STOPS);
    wait_then(pod, pod->manifest->grace_ns, on_grace_over);
    pod_add_present_replicas(pod);
    const struct manifest_handler *hook = &pod->manifest->container.pre_stop;
    if (hook->kind == HANDLER_NONE ||
        !run_command(&pod->pre_stop, hook->command,
                     (struct task_start){.ended = on_pre_stop_ended})) {
        task_signal(pod->container.task, SIGNAL_STOP_MAIN);
    }
}

void pod_halt(struct pod *pod)
{
    if (pod->state == POD_WAITS) {
        set_state(pod, POD_HALTED);
    }
    task_signal(pod->container.task, SIGNAL_KILL);
}

void pod_signal(struct pod *pod, enum task_signal signal)
{
    task_signal(pod->container.task, signal);
    task_signal(pod->pre_stop.task, signal);
}

static void command_init(struct pod_command *command, struct pod *pod, const char *role)
{
    struct timeline *t = pod->t;
    struct instance_view *view = mem_zalloc(t->mem, 1, sizeof(*view));
    view->name = journal_text(t->journal, "%s %s", pod->m->spec->name, role);
    *PUSH(t, t->journal->pod_commands) = view;
    command->pod = pod;
    command->task = task_new(pod->m->host, view->name);
    app_decoder_init(&command->decoder, t->journal, view);
}

void pod_init(struct pod *pod, struct timeline *t, struct member *m)
{
    *pod = (struct pod){.t = t, .m = m, .ordinal = m->index, .tail = {.mem = t->mem}};
    command_init(&pod->container, pod, "pod");
    command_init(&pod->pre_stop, pod, "pre-stop");
    member_hand_to_scripts(m, on_start_wanted, pod);
}

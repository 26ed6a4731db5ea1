/* The machines of instances: their addresses and names, the faults of their disks, and their state.
 */
#include "apps_impl.h"
#include "base/text.h"
#include "journal/rule_results.h"
#include "scenario/service_addresses.h"
#include "steps/steps_impl.h"
#include "timeline/instances.h"

const char *instance_address(struct timeline *t, size_t index)
{
    return text_printf(t->journal->mem, INSTANCE_ADDRESS_PREFIX "%zu", index + 1);
}

void instances_publish(struct timeline *t)
{
    for (size_t i = 0; i < t->s->instance_count && journal_can(t->journal, HAS_DNS); i++) {
        const struct instance_spec *spec = &t->s->instances[i];
        struct dns_record record = {.name = spec->name, .address = instance_address(t, i)};
        platform_set_dns(t->platform, &record);
        /* Parsers of URLs refuse a name whose last part is a number. */
        record.name =
            text_printf(t->journal->mem, "%s-%zu", t->s->apps[spec->app].name, spec->number);
        platform_set_dns(t->platform, &record);
    }
}

struct env_var app_hosts_var(struct timeline *t, const struct app_spec *app)
{
    struct buf name = {.mem = t->mem};
    struct buf hosts = {.mem = t->mem};
    buf_add_str(&name, "QUORATE_HOSTS_");
    for (const char *c = app->name; *c != '\0'; c++) {
        buf_add_u8(&name, (uint8_t)(*c == '-' ? '_' : *c >= 'a' ? *c - 'a' + 'A' : *c));
    }
    for (size_t i = 0; i < app->count; i++) {
        buf_printf(&hosts, "%s%s", i > 0 ? "," : "", t->instances[app->first + i].machine->address);
    }
    return (struct env_var){buf_cstr(&name), buf_cstr(&hosts)};
}

/* Disks -----------------------------------------------------------------------------------------*/

static void begin_fault(struct step_state *st, size_t index, const struct disk_fault_spec *spec)
{
    struct timeline *t = st->timeline;
    struct disk_fault fault = spec->fault;
    fault.key = rng_hash(engine_rng(t->engine, "instance-disk", step_key(t, st->index)).key,
                         (uint64_t)st->record->firings * SCENARIO_INSTANCES_MAX + index);
    uint32_t number = machine_disk_fault(t->instances[index].machine, &fault);
    if (number != 0) {
        *PUSH(t, st->instances.disk_faults) = (struct disk_mark){index, number, fault.kind};
    } else if (!t->s->steps[st->index].drawn) {
        const char *text = text_printf(
            t->journal->mem, "step %zu found no durable bytes to corrupt on the disk of %s",
            st->index + 1, t->s->instances[index].name);
        rule_broken(t->journal, RULE_STEP,
                    (struct breach){.at = spec->at, .text = text, .name = "disk"});
    } else if (t->s->steps[st->index].is_literal) {
        step_refuse(t, st->index,
                    text_printf(t->journal->mem,
                                "the step found no durable bytes to corrupt on the disk of %s",
                                t->s->instances[index].name));
    }
}

void instance_disks_begin(struct step_state *st, uint64_t set)
{
    const struct disk_action *disk = &st->timeline->s->steps[st->index].action.disk;
    for (; set != 0; set &= set - 1) {
        size_t index = (size_t)__builtin_ctzll(set);
        struct instance *instance = &st->timeline->instances[index];
        if (disk->wipe) {
            instance_hit(instance, ACTION_POWER_OFF);
            machine_power(instance->machine, true);
            machine_disk_load(instance->machine, NULL);
        }
        for (size_t kind = 0; kind < DISK_FAULT_COUNT; kind++) {
            if (disk_action_faults(disk)[kind].present) {
                begin_fault(st, index, &disk_action_faults(disk)[kind]);
            }
        }
    }
}

void instance_disks_list_idle(const struct step_state *st)
{
    struct timeline *t = st->timeline;
    for (size_t i = 0; i < st->instances.disk_faults.count; i++) {
        const struct disk_mark *mark = &st->instances.disk_faults.items[i];
        const struct machine *machine = t->instances[mark->member].machine;
        if (machine_disk_fault_is_idle(machine, mark->number)) {
            t->steps[st->index].idle_effects[mark->kind]++;
            step_not_done(t, st->index, NOT_DONE_NO_EFFECT,
                          text_printf(t->journal->mem,
                                      "had no effect: no disk operation of %s matched `%s`",
                                      machine->name, disk_fault_name(mark->kind)));
        }
    }
}

void instance_disks_end(struct step_state *st)
{
    instance_disks_list_idle(st);
    for (size_t i = 0; i < st->instances.disk_faults.count; i++) {
        const struct disk_mark *mark = &st->instances.disk_faults.items[i];
        machine_disk_heal(st->timeline->instances[mark->member].machine, mark->number);
    }
    st->instances.disk_faults.count = 0;
}

/* The state at the end of a run -----------------------------------------------------------------*/

static struct app_process *process_at(const struct timeline *t, size_t index)
{
    return index < t->s->instance_count ? &t->instances[index].process : t->application;
}

struct task *instance_task(const struct timeline *t, size_t index)
{
    return process_at(t, index)->task;
}

static const char *links_of(struct timeline *t, const struct machine *own)
{
    struct buf text = {.mem = t->mem};
    for (size_t i = 0; i < t->member_count + t->s->instance_count; i++) {
        const struct machine *other =
            i < t->member_count ? t->members[i].host : t->instances[i - t->member_count].machine;
        if (other == NULL || other == own) {
            continue;
        }
        bool to = machine_link_is(own, other, LINK_IS_OPEN);
        bool from = machine_link_is(other, own, LINK_IS_OPEN);
        buf_printf(&text, "%s%s %s", text_comma(text.len), other->name,
                   to && from ? "open"
                   : to       ? "open only towards it"
                   : from     ? "open only from it"
                              : "closed");
    }
    return text.len > 0 ? buf_cstr(&text) : "none";
}

/* Instances that serve the built-in clients get plaintext endpoints on purpose. */
static void note_plaintext(struct timeline *t, size_t index)
{
    const struct task *task = process_at(t, index)->task;
    const struct instance *instance = index < t->s->instance_count ? &t->instances[index] : NULL;
    const bool is_allowed =
        instance != NULL && (instance->app->tool != APP_NO_TOOL || instance_serves_load(instance));
    if (task->plaintext_port != 0 && journal_has_tls_port(t->journal) && !is_allowed) {
        journal_add_caveat(t->journal, CAVEAT_PLAINTEXT,
                           text_printf(t->journal->mem,
                                       "%s bypassed TLS: it used a member's plaintext port %u, "
                                       "which is for the built-in clients",
                                       task->name, task->plaintext_port),
                           1);
    }
}

void instances_note_connections(struct timeline *t)
{
    for (size_t i = 0; i < t->journal->instance_count; i++) {
        const struct app_process *process = process_at(t, i);
        process->view->connected = process->task->connections > 0;
        process->view->reached_instance = process->task->reached_other_host;
        process->view->used_localhost = process->task->used_localhost;
    }
}

void instances_survey(struct timeline *t)
{
    instances_note_connections(t);
    app_checks_flush(t);
    app_checks_note_unread(t);
    lost_responses_withdraw(t);
    for (size_t i = 0; i < t->journal->instance_count; i++) {
        struct app_process *process = process_at(t, i);
        struct instance_view *view = process->view;
        const struct task *task = process->task;
        app_decoder_end(&process->decoder);
        note_plaintext(t, i);
        view->traffic_ns = task->traffic_ns;
        view->process = task->state == TASK_NEW       ? "never started"
                        : task->state == TASK_RUNNING ? "running"
                        : task->state == TASK_KILLED  ? "killed"
                                                      : text_printf(t->journal->mem, "exited %s",
                                                                    app_process_end_words(process));
        view->disk = machine_disk_is(task->machine, DISK_IS_WELL) ? "works" : "has a fault";
        view->links = links_of(t, task->machine);
        view->tail = app_process_tail(process);
    }
}

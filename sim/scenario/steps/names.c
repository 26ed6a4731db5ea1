#include "base/duration.h"
#include "base/text.h"
#include "parser.h"

void scenario_step_name(const struct scenario *s, size_t index, struct buf *out)
{
    const struct step *step = &s->steps[index];
    if (step->label == NULL) {
        buf_printf(out, "step-%zu", index + 1);
        return;
    }
    buf_add_str(out, step->label);
    if (step->round > 1) {
        buf_printf(out, "-%d", step->round);
    }
}

const char *scenario_role_name(enum scenario_role role)
{
    static const char *const names[] = {"follower", "pre-candidate", "candidate", "leader",
                                        "learner"};
    return names[role];
}

const char *scenario_service_name(enum service service)
{
    static const char *const names[] = {"writes", "linearizable-reads", "serializable-reads",
                                        "member-changes"};
    return names[service];
}

const char *scenario_demand_name(enum demand demand)
{
    static const char *const names[] = {"-", "must", "cannot", "may"};
    return names[demand];
}

const char *scenario_outcome_name(enum step_outcome outcome)
{
    static const char *const names[] = {"-", "ok", "refused", "unknown"};
    return names[outcome];
}

const char *scenario_compare_name(enum compare_op op)
{
    static const char *const names[] = {"", "==", "!=", "<", "<=", ">", ">="};
    return names[op];
}

bool scenario_compare(const struct compare *c, int64_t value)
{
    switch (c->op) {
    case COMPARE_NONE: return true;
    case COMPARE_EQ: return value == c->value;
    case COMPARE_NE: return value != c->value;
    case COMPARE_LT: return value < c->value;
    case COMPARE_LE: return value <= c->value;
    case COMPARE_GT: return value > c->value;
    case COMPARE_GE: return value >= c->value;
    }
    return false;
}

static void add_whos(const struct scenario *s, const struct who_list *list, struct buf *buf)
{
    for (size_t i = 0; i < list->count; i++) {
        buf_printf(buf, "%s%s", text_comma(i), scenario_who_name(s, &list->items[i]));
    }
}

static void add_partition(const struct scenario *s, const struct action *a, struct buf *buf)
{
    static const char *const joints[] = {" | ", ", ", " -> ", ", ", ", "};
    static const char *const verbs[] = {"partition ", "isolate ", "partition ",
                                        "partition, bridged by ", "partition into a ring: "};
    buf_add_str(buf, verbs[a->partition]);
    for (size_t i = 0; i < a->group_count; i++) {
        if (i > 0) {
            buf_add_str(buf, a->link.both ? " <-> " : joints[a->partition]);
        }
        add_whos(s, &a->groups[i], buf);
    }
}

void title_share(struct buf *title, const char *name, uint32_t ppm)
{
    if (ppm > 0 && ppm % 10000 == 0) {
        buf_printf(title, ", %s %u%%", name, ppm / 10000);
    } else if (ppm > 0) {
        buf_printf(title, ", %s %u of a million", name, ppm);
    }
}

void title_span(struct buf *title, const char *name, int64_t low_ns, int64_t high_ns)
{
    char low[32];
    char high[32];
    if (high_ns > 0) {
        duration_format(low, sizeof(low), low_ns);
        duration_format(high, sizeof(high), high_ns);
        buf_printf(title, low_ns == high_ns ? "%s%s" : "%s%s..%s", name, low, high);
    }
}

static void add_link(const struct scenario *s, const struct action *a, struct buf *buf)
{
    buf_add_str(buf, "link ");
    add_whos(s, &a->groups[0], buf);
    buf_add_str(buf, a->link.both ? " <-> " : " -> ");
    add_whos(s, &a->groups[1], buf);
    link_title(&a->link, buf);
}

static void add_heal(const struct scenario *s, const struct action *a, struct buf *buf)
{
    const char *label = a->heal_all ? "all" : s->steps[a->heal_step].label;
    buf_printf(buf, "heal %s", label);
}

static void add_command_line(const struct action *a, struct buf *buf)
{
    const struct flag_list *flags = &a->flags;
    if (a->program != NULL) {
        buf_printf(buf, " on program %s", a->program);
    }
    for (size_t i = 0; i < flags->count; i++) {
        buf_printf(buf, " --%s=%s", flags->items[i].name, flags->items[i].value);
    }
}

static void add_start(const struct scenario *s, const struct action *a, struct buf *buf)
{
    buf_add_str(buf, "start ");
    add_whos(s, &a->who, buf);
    switch (a->dir) {
    case DIR_OWN: break;
    case DIR_EMPTY: buf_add_str(buf, " with an empty directory"); break;
    case DIR_MEMBER:
        buf_printf(buf, " with a copy of %s's directory", s->members[a->dir_of].name);
        break;
    case DIR_HOST:
        buf_printf(buf, " with a copy of the disk of %s", s->steps[a->dir_of].action.ctl.host);
        break;
    case DIR_SAVED:
        buf_add_str(buf, " with the directory ");
        scenario_step_name(s, a->dir_of, buf);
        break;
    case DIR_FOREIGN: buf_add_str(buf, " with the directory of another cluster"); break;
    }
    if (a->address != NULL) {
        buf_printf(buf, " at %s", a->peer_url != NULL ? a->peer_url : a->address);
    }
    add_command_line(a, buf);
}

static void add_restart(const struct scenario *s, const struct action *a, struct buf *buf)
{
    buf_add_str(buf, a->restart.kind == RESTART_ROLLING ? "rolling restart of " : "restart ");
    add_whos(s, &a->who, buf);
    if (a->kind != ACTION_STOP) {
        buf_printf(buf, " by %s", action_rows[a->kind].key);
    }
    add_command_line(a, buf);
}

static void add_disk(const struct scenario *s, const struct action *a, struct buf *buf)
{
    buf_add_str(buf, "disk of ");
    add_whos(s, &a->who, buf);
    if (a->disk.wipe) {
        buf_add_str(buf, ", wipe");
    }
    if (a->disk.clone) {
        buf_printf(buf, ", clone of %s", s->members[a->disk.clone_of].name);
    }
    for (size_t i = 0; i < DISK_FAULT_COUNT; i++) {
        if (disk_action_faults(&a->disk)[i].present) {
            disk_fault_title(&disk_action_faults(&a->disk)[i].fault, buf);
        }
    }
}

/* A title stands in lines of traces and tables, which a line feed in a value must not break. */
static void add_one_line(const char *text, struct buf *buf)
{
    for (; *text != '\0'; text++) {
        buf_add(buf, *text == '\n' ? "\\n" : text, *text == '\n' ? 2 : 1);
    }
}

const char *scenario_step_title(const struct scenario *s, size_t index, struct buf *buf)
{
    const struct step *step = &s->steps[index];
    const struct action *a = &step->action;
    buf_clear(buf);
    if (a->restart.kind != RESTART_NONE) {
        add_restart(s, a, buf);
        return buf_cstr(buf);
    }
    switch (a->kind) {
    case ACTION_WAIT:
        if (step->trigger.kind == TRIGGER_WHEN) {
            buf_printf(buf, "wait until %s", step->trigger.when_text);
        } else {
            buf_add_str(buf, "wait");
        }
        break;
    case ACTION_CTL: add_one_line(a->ctl.text, buf); break;
    case ACTION_PARTITION: add_partition(s, a, buf); break;
    case ACTION_HEAL: add_heal(s, a, buf); break;
    case ACTION_LINK: add_link(s, a, buf); break;
    case ACTION_START: add_start(s, a, buf); break;
    case ACTION_DISK: add_disk(s, a, buf); break;
    case ACTION_TLS: tls_title(s, a, buf); break;
    case ACTION_DNS: dns_title(&a->dns, buf); break;
    case ACTION_DISCOVERY: buf_add_str(buf, "crash of the discovery service"); break;
    case ACTION_BACKUP: buf_printf(buf, "backup to %s", a->backup_path); break;
    case ACTION_UPGRADE: buf_add_str(buf, "upgrade of the chart"); break;
    case ACTION_CTL_VIA:
        buf_add_str(buf, a->ctl.via.count > 0 ? "send commands only to " : "hold commands back");
        add_whos(s, &a->ctl.via, buf);
        break;
    case ACTION_RUNBOOK: runbook_title(&a->runbook, buf); break;
    case ACTION_CALL: call_step_title(s, &a->call, buf); break;
    case ACTION_CLOCK:
    case ACTION_CPU:
        buf_printf(buf, "%s of ", action_rows[a->kind].key);
        add_whos(s, &a->who, buf);
        machine_title(a, buf);
        break;
    case ACTION_TRAP:
        buf_add_str(buf, "crash ");
        add_whos(s, &a->who, buf);
        machine_title(a, buf);
        break;
    default:
        buf_printf(buf, a->kind == ACTION_EXIT ? "%s of " : "%s ", action_rows[a->kind].key);
        add_whos(s, &a->who, buf);
        break;
    }
    if (action_has_failpoint(a)) {
        buf_add_u8(buf, ' ');
        failpoint_title(&a->failpoint, buf);
    }
    return buf_cstr(buf);
}

/* Writes the timeline of a scenario. Faults and commands are written from the model, so that steps
 * that were drawn or changed can be written, too. Other steps are copied from the file. */
#include "write.h"

#include "base/assert.h"
#include "base/text.h"
#include "scenario/optional_step.h"

struct writer {
    const struct scenario *s;
    const int64_t *fired_ns; /* when each step fired; INT64_MIN: never. NULL: not known */
    const bool *named;       /* named[i] is true if another step refers to step i */
    struct buf *out;
};

static bool is_kept(const struct writer *w, size_t index)
{
    return w->fired_ns == NULL || w->fired_ns[index] != INT64_MIN;
}

static void add_list(const struct scenario *s, const struct who_list *list, struct buf *out)
{
    buf_add_u8(out, '[');
    for (size_t i = 0; i < list->count; i++) {
        buf_add_str(out, text_comma(i));
        buf_add_str(out, scenario_who_name(s, &list->items[i]));
    }
    buf_add_u8(out, ']');
}

void write_whos(const struct scenario *s, const struct who_list *list, struct buf *out)
{
    if (list->count == 1) {
        buf_add_str(out, scenario_who_name(s, &list->items[0]));
    } else {
        add_list(s, list, out);
    }
}

/* Writes "n1 -> n2" as one text, with commas between the members of a side. */
static void add_arrow(const struct writer *w, const struct action *a)
{
    struct buf text;
    buf_init(&text, w->out->mem);
    for (size_t side = 0; side < 2; side++) {
        buf_add_str(&text, side == 0 ? "" : a->link.both ? " <-> " : " -> ");
        for (size_t i = 0; i < a->groups[side].count; i++) {
            buf_add_str(&text, text_comma(i));
            buf_add_str(&text, scenario_who_name(w->s, &a->groups[side].items[i]));
        }
    }
    write_text(w->out, buf_cstr(&text));
    buf_fini(&text);
}

/* Writes a duration as the value of a key; nothing if it is 0. */
static void add_wait(struct buf *out, const char *key, int64_t ns)
{
    if (ns > 0) {
        buf_printf(out, ", %s: ", key);
        write_duration(out, ns);
    }
}

void write_point(const struct scenario *s, const struct point *point, struct buf *out)
{
    if (point->variable != NULL) {
        buf_printf(out, "\"${%s}\"", point->variable);
        return;
    }
    if (point->kind == POINT_ABSOLUTE) {
        write_duration(out, point->offset_ns);
        return;
    }
    scenario_step_name(s, point->step, out);
    buf_add_str(out, point->kind == POINT_STEP_END ? ".end" : "");
    if (point->offset_ns != 0) {
        buf_add_str(out, point->offset_ns > 0 ? " + " : " - ");
        write_duration(out, point->offset_ns > 0 ? point->offset_ns : -point->offset_ns);
    }
}

/* Writes from when on a step waits: "after: cut.end + 1s" if that step is kept, else "at: 5s". */
static void add_point(const struct writer *w, size_t index)
{
    struct point point = w->s->steps[index].trigger.point;
    if (point.kind != POINT_ABSOLUTE && !is_kept(w, point.step)) {
        point = (struct point){.kind = POINT_ABSOLUTE, .offset_ns = w->fired_ns[index]};
    }
    buf_add_str(w->out, point.kind == POINT_ABSOLUTE ? "at: " : "after: ");
    write_point(w->s, &point, w->out);
}

static void add_trigger(const struct writer *w, size_t index)
{
    const struct trigger *g = &w->s->steps[index].trigger;
    struct buf *out = w->out;
    if (g->kind == TRIGGER_EVERY) {
        buf_add_str(out, "every: ");
        write_range(out, g->every.low, g->every.high);
    } else if (g->kind == TRIGGER_AT) {
        buf_add_str(out, "at: ");
        write_point(w->s, &g->point, out);
    } else if (g->kind == TRIGGER_AFTER || g->dated) {
        add_point(w, index);
    }
    if (g->kind == TRIGGER_WHEN) {
        buf_add_str(out, g->dated ? ", when: " : "when: ");
        write_text(out, g->when_text);
        buf_add_str(out, g->each ? ", each: true" : "");
        add_wait(out, "after", g->delay_ns);
        add_wait(out, "within", g->within_ns);
    }
}

/* Writes a share in millionths as a value of a key: "loss: 0.5%". */
static void add_share(struct buf *out, const char *name, uint32_t ppm)
{
    if (ppm > 0 && ppm % 10000 == 0) {
        buf_printf(out, ", %s: %u%%", name, ppm / 10000);
    } else if (ppm > 0) {
        buf_printf(out, ", %s: %u.%04u%%", name, ppm / 10000, ppm % 10000);
    }
}

static void add_link(const struct writer *w, const struct action *a)
{
    const struct net_fault *fault = &a->link.fault;
    struct buf *out = w->out;
    buf_add_str(out, "link: ");
    add_arrow(w, a);
    const char *separator = ", messages: [";
    for (size_t kind = 0; kind < MESSAGE_KINDS; kind++) {
        if ((fault->messages >> kind & 1) != 0) {
            buf_printf(out, "%s%s", separator, message_kind_names[kind]);
            separator = ", ";
        }
    }
    buf_add_str(out, fault->messages != 0 ? "]" : "");
    if (fault->dialled_port != 0) {
        buf_printf(out, ", port: %d", (int)fault->dialled_port);
    }
    if (fault->larger_than != 0) {
        buf_printf(out, ", larger-than: %uB", fault->larger_than);
    }
    buf_add_str(out, fault->existing_only ? ", connections: existing" : "");
    add_share(out, "loss", fault->loss_ppm);
    if (fault->reject && fault->loss_ppm != 0) {
        buf_printf(out, ", reject: %s", fault->reject_resets ? "reset" : "true");
    }
    add_share(out, "duplicate", fault->duplicate_ppm);
    add_share(out, "reorder", fault->reorder_ppm);
    add_share(out, "reset", fault->reset_ppm);
    buf_add_str(out, a->link.clients ? ", clients: true" : "");
    buf_add_str(out, a->link.reset_now ? ", reset: true" : "");
    buf_add_str(out, fault->hang ? ", hang: true" : "");
    if (fault->bytes_per_second > 0) {
        buf_printf(out, ", rate: %lluB/s", (unsigned long long)fault->bytes_per_second);
    }
    /* A `link` step needs at least one key, also if the seed has drawn 0 for each value. */
    buf_add_str(out, ", delay: ");
    write_range(out, fault->delay_min_ns, fault->delay_max_ns);
}

static void add_partition(const struct writer *w, const struct action *a)
{
    static const char *const names[] = {
        [PARTITION_ISOLATE] = "isolate", [PARTITION_BRIDGE] = "bridge", [PARTITION_RING] = "ring"};
    struct buf *out = w->out;
    buf_add_str(out, "partition: ");
    if (a->partition == PARTITION_ONE_WAY) {
        add_arrow(w, a);
    } else if (a->partition == PARTITION_GROUPS) {
        for (size_t i = 0; i < a->group_count; i++) {
            buf_add_str(out, i > 0 ? ", " : "[");
            add_list(w->s, &a->groups[i], out);
        }
        buf_add_u8(out, ']');
    } else {
        buf_printf(out, "{%s: ", names[a->partition]);
        write_whos(w->s, &a->groups[0], out);
        buf_add_u8(out, '}');
    }
    buf_add_str(out, a->keep_clients ? ", keep: clients" : "");
}

/* Writes a disk fault that `nemesis` can draw. */
static void add_disk_fault(const struct writer *w, const struct disk_fault *fault)
{
    struct buf *out = w->out;
    if (fault->kind == DISK_FAULT_POWER) {
        buf_printf(out, ", drop: %u%%", fault->drop_ppm / 10000);
        add_share(out, "tear", fault->tear_ppm);
        add_share(out, "trash", fault->trash_ppm);
        add_share(out, "names", fault->name_drop_ppm);
        return;
    }
    buf_printf(out, ", %s: ", disk_fault_name(fault->kind));
    switch (fault->kind) {
    case DISK_FAULT_SLOW: write_range(out, fault->low_ns, fault->high_ns); break;
    case DISK_FAULT_FAIL:
        buf_printf(out, "{op: %s, count: %llu%s", disk_op_name(fault->op),
                   (unsigned long long)fault->count,
                   fault->err == ERR_NO_SPACE ? ", error: no-space" : "");
        if (fault->file != NULL) {
            buf_add_str(out, ", file: ");
            write_text(out, fault->file);
        }
        buf_add_u8(out, '}');
        break;
    case DISK_FAULT_FULL: buf_printf(out, "%lluB", (unsigned long long)fault->bytes); break;
    case DISK_FAULT_RATE: buf_printf(out, "%lluB/s", (unsigned long long)fault->bytes); break;
    case DISK_FAULT_CORRUPT:
        buf_printf(out, "{bytes: %llu}", (unsigned long long)fault->bytes);
        break;
    case DISK_FAULT_FLIP:
        buf_printf(out, "{count: %llu, bits: %llu}", (unsigned long long)fault->count,
                   (unsigned long long)fault->bytes);
        break;
    default: buf_add_str(out, "true"); break;
    }
}

static void add_disk(const struct writer *w, const struct action *a)
{
    buf_add_str(w->out, "disk: {member: ");
    write_whos(w->s, &a->who, w->out);
    for (size_t i = 0; i < DISK_FAULT_COUNT; i++) {
        if (disk_action_faults(&a->disk)[i].present) {
            add_disk_fault(w, &disk_action_faults(&a->disk)[i].fault);
        }
    }
    buf_add_str(w->out, a->disk.wipe ? ", wipe: true}" : "}");
}

static void add_dir(const struct writer *w, const struct action *a)
{
    buf_add_str(w->out, ", dir: ");
    switch (a->dir) {
    case DIR_OWN: buf_add_str(w->out, "own"); break;
    case DIR_EMPTY: buf_add_str(w->out, "empty"); break;
    case DIR_FOREIGN: buf_add_str(w->out, "foreign"); break;
    case DIR_MEMBER: buf_add_str(w->out, w->s->members[a->dir_of].name); break;
    case DIR_HOST: write_text(w->out, w->s->steps[a->dir_of].action.ctl.host); break;
    case DIR_SAVED: scenario_step_name(w->s, a->dir_of, w->out); break;
    }
}

/* Writes a text as the value of a key; nothing if it is NULL. */
static void add_text(struct buf *out, const char *key, const char *text)
{
    if (text != NULL) {
        buf_printf(out, ", %s: ", key);
        write_text(out, text);
    }
}

static void add_start(const struct writer *w, const struct action *a)
{
    bool plain = a->dir == DIR_OWN && a->flags.count == 0 && a->data == NULL &&
                 a->address == NULL && a->program == NULL;
    buf_add_str(w->out, plain ? "start: " : "start: {member: ");
    write_whos(w->s, &a->who, w->out);
    if (a->flags.count > 0) {
        buf_add_str(w->out, ", ");
        write_flags(w->out, &a->flags);
    }
    if (a->dir != DIR_OWN) {
        add_dir(w, a);
    }
    add_text(w->out, "data", a->data);
    add_text(w->out, a->peer_url != NULL ? "peer" : "address",
             a->peer_url != NULL ? a->peer_url : a->address);
    add_text(w->out, "program", a->program);
    buf_add_str(w->out, plain ? "" : "}");
}

static void add_ctl(const struct writer *w, const struct action *a)
{
    if (a->ctl.call_count > 0) {
        write_calls(&a->ctl, w->out);
    } else {
        buf_add_str(w->out, "ctl: ");
        write_text(w->out, a->ctl.text);
    }
    if (a->ctl.host != NULL) {
        buf_add_str(w->out, ", host: ");
        write_text(w->out, a->ctl.host);
    }
    if (a->ctl.via.count > 0) {
        buf_add_str(w->out, ", via: ");
        write_whos(w->s, &a->ctl.via, w->out);
    }
}

/* Writes the action of a step from the model. Returns false if that is not possible, so that the
 * action has to be copied from the file. */
static bool add_action(const struct writer *w, const struct step *step)
{
    const struct action *a = &step->action;
    const struct tree *source = step->source;
    if (a->restart.kind != RESTART_NONE) {
        return false;
    }
    switch (a->kind) {
    case ACTION_STOP:
    case ACTION_CRASH:
    case ACTION_POWER_OFF:
    case ACTION_PAUSE:
    case ACTION_SAVE_DIR:
        buf_printf(w->out, "%s: ", action_rows[a->kind].key);
        write_whos(w->s, &a->who, w->out);
        return true;
    case ACTION_HOLD:
    case ACTION_CRASH_AT:
    case ACTION_POWER_OFF_AT: write_failpoint(w->s, a, w->out); return true;
    case ACTION_PARTITION: add_partition(w, a); return true;
    case ACTION_LINK: add_link(w, a); return true;
    case ACTION_HEAL:
        buf_add_str(w->out, "heal: ");
        if (!a->heal_all) {
            scenario_step_name(w->s, a->heal_step, w->out);
        }
        return true;
    case ACTION_CTL:
        if (source == NULL || a->ctl.call_count > 0 ||
            (tree_get(source, "ctl") != NULL && a->ctl.host == NULL && a->ctl.input == NULL &&
             a->program == NULL && tree_get(source, "ctl")->kind != TREE_LIST)) {
            add_ctl(w, a);
            return true;
        }
        return false;
    case ACTION_START:
        /* A saved directory has another name in each round. */
        if (source == NULL || a->dir == DIR_SAVED ||
            (a->flags.count == 0 && a->data == NULL && a->address == NULL && a->dir != DIR_HOST &&
             a->program == NULL)) {
            add_start(w, a);
            return true;
        }
        return false;
    case ACTION_DNS: write_dns(&a->dns, w->out); return true;
    case ACTION_DISK:
        if (source == NULL) {
            add_disk(w, a);
        }
        return source == NULL;
    default: return false;
    }
}

/* Copies the keys of the step's action from the file; with `all` false, only `expect`. */
static void copy_keys(const struct writer *w, const struct tree *source, bool all)
{
    static const char *const apart[] = {
        "at", "after",           "when",       "every",  "each",     "as",           "for",
        "if", "until-recovered", "relay-part", "strict", "optional", "survives-heal"};
    for (size_t i = 0; source != NULL && i < source->count; i++) {
        const char *key = source->keys[i]->text;
        bool copied = all || strcmp(key, "expect") == 0;
        bool waits = tree_get(source, "when") != NULL && strcmp(key, "within") == 0;
        for (size_t k = 0; k < sizeof(apart) / sizeof(apart[0]); k++) {
            copied = copied && strcmp(key, apart[k]) != 0;
        }
        if (copied && !waits) {
            buf_printf(w->out, ", %s: ", key);
            write_tree(w->out, source->items[i]);
        }
    }
}

/* Gives placeholders from `start` on the names that their steps have in the written file, in which
 * each round has its own. */
static void rename_results(const struct writer *w, const struct ctl_action *ctl, size_t start)
{
    struct mem *mem = w->out->mem;
    for (size_t i = 0; i < ctl->use_count; i++) {
        struct buf name = {.mem = mem};
        buf_add_str(&name, "${");
        scenario_step_name(w->s, ctl->uses[i].step, &name);
        buf_add_str(&name, strrchr(ctl->uses[i].text, '.'));
        const char *text =
            scenario_replace(mem, buf_cstr(w->out) + start, ctl->uses[i].text, buf_cstr(&name));
        w->out->len = start;
        buf_add_str(w->out, text);
        mem_free(mem, (void *)(uintptr_t)text);
        buf_fini(&name);
    }
}

/* Writes the keys that decide when the step has failed, or is over. */
static void add_manner(const struct writer *w, const struct step *step)
{
    const bool expects =
        step->expect.present || (step->source != NULL && tree_get(step->source, "expect") != NULL);
    if (step->duration.present) {
        buf_add_str(w->out, ", for: ");
        write_range(w->out, step->duration.low, step->duration.high);
    }
    if (step->until_recovered && step->duration.present && w->s->probe.put_ns > 0) {
        buf_add_str(w->out, ", until-recovered: true");
    }
    if (step->relay_part != RELAY_NONE) {
        buf_printf(w->out, ", relay-part: %s", relay_part_names[step->relay_part]);
    }
    if (w->s->from.given && !step->drawn && !expects) {
        buf_add_str(w->out, ", strict: true");
    }
    if (step_is_optional(step)) {
        buf_add_str(w->out, ", optional: true");
    }
    if (step_survives_heal(step)) {
        buf_add_str(w->out, ", survives-heal: true");
    }
}

static void add_step(const struct writer *w, size_t index)
{
    const struct step *step = &w->s->steps[index];
    /* A step with a fault or command keeps its name, because its random draws depend on the name,
     * such as which messages are lost, and a fault of the network ends by its name. */
    bool draws = action_rows[step->action.kind].draws;
    buf_add_str(w->out, "  - {");
    add_trigger(w, index);
    size_t before = w->out->len;
    buf_add_str(w->out, ", ");
    if (add_action(w, step)) {
        buf_add_str(w->out, step->action.has_random_outcome ? ", unsynced: random" : "");
        copy_keys(w, step->source, false);
    } else {
        ASSERT(step->source != NULL || step->action.kind == ACTION_WAIT);
        w->out->len = before;
        copy_keys(w, step->source, true);
    }
    rename_results(w, &step->action.ctl, before);
    add_manner(w, step);
    if (step->label != NULL || draws || w->named[index]) {
        buf_add_str(w->out, ", as: ");
        scenario_step_name(w->s, index, w->out);
    }
    buf_add_str(w->out, "}\n");
}

void write_steps(const struct scenario *s, const int64_t *fired_ns, struct buf *out)
{
    bool *named = mem_zalloc(out->mem, s->step_count + 1, sizeof(named[0]));
    struct writer w = {.s = s, .fired_ns = fired_ns, .named = named, .out = out};
    size_t kept = 0;
    for (size_t i = 0; i < s->step_count; i++) {
        const struct trigger *g = &s->steps[i].trigger;
        if (g->kind == TRIGGER_AFTER) {
            named[g->point.step] = true;
        }
        if (s->steps[i].action.dir == DIR_SAVED) {
            named[s->steps[i].action.dir_of] = true;
        }
    }
    for (size_t i = 0; i < s->step_count; i++) {
        if (is_kept(&w, i)) {
            buf_add_str(out, kept > 0 ? "" : "timeline:\n");
            /* A step without a label is named after its number. If steps before it are left out,
             * that could be the name of another step. */
            named[i] = named[i] || kept != i;
            kept++;
            add_step(&w, i);
        }
    }
    mem_free(out->mem, named);
}

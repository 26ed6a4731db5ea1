/* The instances that the words of steps and conditions mean. Bit i of a set is instance i. */
#include "apps_impl.h"
#include "base/text.h"
#include "steps/steps_impl.h"
#include "timeline/instances.h"

static uint64_t in_state(const struct timeline *t, enum instance_state state)
{
    uint64_t set = 0;
    for (size_t i = 0; i < t->s->instance_count; i++) {
        set |= t->journal->instances[i].state == state ? bit(i) : 0;
    }
    return set;
}

uint64_t instances_running(const struct timeline *t)
{
    uint64_t set = 0;
    for (size_t i = 0; i < t->s->instance_count; i++) {
        set |= instance_runs(&t->instances[i]) ? bit(i) : 0;
    }
    return set;
}

uint64_t instances_ready(const struct timeline *t)
{
    return in_state(t, INSTANCE_READY) | in_state(t, INSTANCE_LEADING);
}

uint64_t instances_leading(const struct timeline *t)
{
    return in_state(t, INSTANCE_LEADING);
}

static uint64_t newest_leader(const struct timeline *t, uint64_t leaders)
{
    size_t newest = SIZE_MAX;
    for (size_t i = 0; i < t->s->instance_count; i++) {
        if ((leaders & bit(i)) != 0 &&
            (newest == SIZE_MAX ||
             t->journal->instances[i].led_since_ns > t->journal->instances[newest].led_since_ns)) {
            newest = i;
        }
    }
    return newest != SIZE_MAX ? bit(newest) : 0;
}

static uint64_t last_sender(const struct timeline *t, uint64_t instances)
{
    const struct call_hit *last = NULL;
    for (size_t i = 0; i < t->s->step_count; i++) {
        const struct call_hit *hit = &t->journal->steps[i].call;
        if (hit->count > 0 && (instance_bit(hit->instance) & instances) != 0 &&
            (last == NULL || hit->time_ns >= last->time_ns)) {
            last = hit;
        }
    }
    return last != NULL ? bit(last->instance) : 0;
}

static uint64_t of_site(const struct timeline *t, size_t site)
{
    uint64_t set = 0;
    for (size_t i = 0; i < t->s->instance_count; i++) {
        set |= t->s->instances[i].site_given && t->s->instances[i].site == site ? bit(i) : 0;
    }
    return set;
}

uint64_t instance_resolve(const struct timeline *t, const struct who *who)
{
    if (who->kind == WHO_COMMAND) {
        return t->command_host != NULL ? bit(t->s->instance_count) : 0;
    }
    if (who->kind < WHO_APP) {
        return who->kind == WHO_INSTANCE ? bit(who->member)
               : who->kind == WHO_SITE   ? of_site(t, who->member)
                                         : 0;
    }
    uint64_t all = app_instances(&t->s->apps[who->member]);
    uint64_t followers = all & instances_running(t) & ~instances_leading(t);
    switch (who->kind) {
    case WHO_APP: return all;
    case WHO_APP_LEADER: return newest_leader(t, all & instances_leading(t));
    case WHO_APP_FOLLOWER: return followers & -followers;
    case WHO_APP_SENDER: return last_sender(t, all);
    default: return followers;
    }
}

uint64_t instances_resolve(const struct timeline *t, const struct who_list *list, bool sites)
{
    uint64_t set = 0;
    for (size_t i = 0; i < list->count; i++) {
        set |= sites || list->items[i].kind != WHO_SITE ? instance_resolve(t, &list->items[i]) : 0;
    }
    return set;
}

const char *hosts_named(struct timeline *t, uint64_t members, uint64_t instances)
{
    struct buf text = {.mem = t->mem};
    buf_add_str(&text, members_named(t, members));
    for (size_t i = 0; i < instance_machine_count(t); i++) {
        if ((instances & bit(i)) != 0) {
            buf_printf(&text, "%s%s", text_comma(text.len),
                       i < t->s->instance_count ? t->s->instances[i].name : COMMAND_NAME);
        }
    }
    return buf_cstr(&text);
}

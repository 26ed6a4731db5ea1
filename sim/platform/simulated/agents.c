/* The run's end of the channels of agents (platform/agent.h). */
#include <errno.h>

#include "base/text.h"
#include "disk/kernel.h"
#include "disk/volumes.h"
#include "impl.h"
#include "native/channel.h"
#include "platform/agent_ops.h"
#include "secrets/secrets.h"

struct installation {
    struct native_installation native;
    void (*began)(struct agent *agent, void *data);
    void *data;
};

struct simulated_agent {
    struct agent agent;
    struct native_connection *channel; /* NULL: it has ended */
    struct buf received;
    struct buf unsent;
    struct engine_event event;
};

static struct simulated_agent *own_of(struct agent *agent)
{
    return container_of(agent, struct simulated_agent, agent);
}

static struct installation *installation_of(const struct machine *machine)
{
    return ((const struct simulated_machine *)machine)->installation;
}

/* What an agent reports -------------------------------------------------------------------------*/

static const char *cut_text(struct mem *mem, struct slice *rest)
{
    const struct slice text = slice_cut(rest, '\0');
    return text_copy_slice(mem, text);
}

static const char *const *cut_list(struct mem *mem, struct slice *rest, size_t most)
{
    ARRAY(const char *) list = {0};
    while (list.count < most && rest->len > 0) {
        const char *text = cut_text(mem, rest);
        *ARRAY_PUSH(mem, list) = text;
    }
    *ARRAY_PUSH(mem, list) = NULL;
    return list.items;
}

static void begin(struct agent *agent, const struct frame *frame, struct slice payload)
{
    struct mem *mem = agent->task->machine->platform->mem;
    const struct installation *installation = installation_of(agent->task->machine);
    agent->process = frame->process;
    agent->command.user = frame->user;
    agent->command.directory = cut_text(mem, &payload);
    agent->program = cut_text(mem, &payload);
    secrets_find_in_exec(payload);
    agent->command.args = cut_list(mem, &payload, (size_t)frame->number);
    agent->command.vars = cut_list(mem, &payload, SIZE_MAX);
    if (agent->command.args[0] != NULL) {
        installation->began(agent, installation->data);
    } else {
        agent_exit(agent, 1);
    }
}

static void tell(struct agent *agent, struct agent_event event)
{
    if (agent->heard != NULL) {
        agent->heard(agent, &event);
    }
}

static void take_frame(struct agent *agent, const struct frame *frame, struct slice payload)
{
    struct agent_event event = {AGENT_READ, frame->number, frame->process, payload};
    if (frame->kind == FRAME_BEGIN) {
        begin(agent, frame, payload);
        return;
    }
    if (frame->kind == FRAME_CHILD_WROTE) {
        event.kind = AGENT_CHILD_WROTE;
    } else if (frame->kind != FRAME_INPUT) {
        event.kind = frame->kind == FRAME_SPAWNED ? AGENT_SPAWNED : AGENT_CHILD_ENDED;
    }
    tell(agent, event);
}

/* Drops the pending reports of an agent that has exited: it cannot receive a response. */
static void on_event(struct engine_event *event)
{
    struct simulated_agent *own = container_of(event, struct simulated_agent, event);
    struct frame frame;
    while (own->channel != NULL && own->received.len >= sizeof(frame)) {
        memcpy(&frame, own->received.ptr, sizeof(frame));
        if (own->received.len - sizeof(frame) < frame.len) {
            break;
        }
        take_frame(&own->agent, &frame, slice_of(own->received.ptr + sizeof(frame), frame.len));
        buf_consume(&own->received, sizeof(frame) + frame.len);
    }
    if (own->channel == NULL) {
        struct platform *platform = own->agent.task->machine->platform;
        engine_cancel(platform->engine, event);
        tell(&own->agent, (struct agent_event){.kind = AGENT_GONE});
        buf_fini(&own->received);
        buf_fini(&own->unsent);
        mem_free(platform->mem, own);
    }
}

static void set_event(struct simulated_agent *own)
{
    struct engine *engine = own->agent.task->machine->platform->engine;
    if (!engine_is_set(&own->event)) {
        engine_set(engine, &own->event, engine->now_ns);
    }
}

static void on_wrote(void *data, struct native_connection *channel, struct slice bytes)
{
    struct platform *platform = data;
    struct simulated_agent *own = channel->data;
    if (own == NULL) {
        own = channel->data = mem_alloc(platform->mem, sizeof(*own));
        *own = (struct simulated_agent){.agent.task =
                                            platform->tasks.items[node_number(channel->node) - 1],
                                        .channel = channel,
                                        .received.mem = platform->mem,
                                        .unsent.mem = platform->mem,
                                        .event.run = on_event};
    }
    if (own->received.len <= AGENT_PAYLOAD_MAX + sizeof(struct frame)) {
        buf_add_slice(&own->received, bytes);
        set_event(own);
    }
}

static void on_take(struct native_connection *channel, struct buf *out)
{
    struct simulated_agent *own = channel->data;
    buf_add_slice(out, buf_slice(&own->unsent));
    buf_clear(&own->unsent);
}

static void on_ended(struct native_connection *channel)
{
    struct simulated_agent *own = channel->data;
    if (own != NULL && !simulated_of(own->agent.task)->is_finished) {
        own->channel = NULL;
        set_event(own);
    }
}

/* The operations --------------------------------------------------------------------------------*/

static void install(struct machine *machine, const struct installed_files *files,
                    void (*began)(struct agent *agent, void *data), void *data)
{
    struct installation *installation = mem_alloc(machine->platform->mem, sizeof(*installation));
    *installation = (struct installation){
        {files, on_wrote, on_take, on_ended, machine->platform, NULL, NULL}, began, data};
    ((struct simulated_machine *)machine)->installation = installation;
}

bool machine_is_operated(const struct machine *machine)
{
    const struct installation *installation = installation_of(machine);
    return installation != NULL && !installation->native.files->is_container;
}

void agents_note_start(struct simulated_task *t)
{
    const struct simulated_machine *machine = (const void *)t->task.machine;
    struct installation *installation = installation_of(t->task.machine);
    if (installation == NULL) {
        return;
    }
    native_install(t->node, &installation->native);
    native_set_resolver(t->node, machine->hosts_text, machine->resolver_text);
    struct container_setup *setup = installation->native.files->setup;
    if (setup != NULL && setup->first_task == 0) {
        setup->first_task = t->task.number;
    }
}

static void order(struct agent *agent, struct frame frame, struct slice payload)
{
    struct simulated_agent *own = own_of(agent);
    if (own->channel != NULL && !simulated_of(agent->task)->is_finished) {
        frame.len = (uint32_t)payload.len;
        buf_add(&own->unsent, &frame, sizeof(frame));
        buf_add_slice(&own->unsent, payload);
        native_channel_wake(own->channel);
    }
}

static int read_file(struct agent *agent, const char *path, struct buf *out)
{
    const struct native_connection *channel = own_of(agent)->channel;
    return channel != NULL ? native_read_file(channel->node, path, out) : -ESRCH;
}

static int find_file(struct agent *agent, const char *path, bool keeps_link, struct buf *resolved)
{
    const struct native_connection *channel = own_of(agent)->channel;
    return channel != NULL ? native_find_file(channel->node, path, keeps_link, resolved) : -ESRCH;
}

static bool resolve(struct agent *agent, const char *host, uint32_t *address)
{
    const struct native_connection *channel = own_of(agent)->channel;
    return channel != NULL && native_resolve(channel->node, host, address);
}

static int read_as_member(struct task *member, const char *path, struct buf *out)
{
    return native_read_file(simulated_node(member), path, out);
}

static void divert_clients(struct machine *machine, uint16_t from, uint16_t to)
{
    host_divert_clients(simulated_host(machine), from, to);
}

static bool shows_installed(const struct machine *machine, const char *path)
{
    struct disk_status status;
    const char *rest = disk_find_nearest(host_disk(simulated_host(machine)), path, &status);
    return rest != NULL && status.origin != NULL &&
           slice_eq_str(slice_of(path, strlen(path) - strlen(rest)), status.origin);
}

static void provide_volume(struct machine *machine, const struct volume *volume)
{
    disk_provide_volume(host_disk(simulated_host(machine)), volume);
}

static void drop_volume(struct machine *machine, const char *name)
{
    disk_drop_volume(host_disk(simulated_host(machine)), name);
}

static const char *volume_at(const struct machine *machine, const char *path)
{
    const struct disk_bind *bind = disk_bind_at(host_disk(simulated_host(machine)), path);
    return bind != NULL ? bind->volume : NULL;
}

const struct agent_ops simulated_agents = {
    install,        order,           read_file,      find_file,   resolve,  read_as_member,
    divert_clients, shows_installed, provide_volume, drop_volume, volume_at};

/* Opens and closes the switch, and connects it to libuv's loop.
 *
 * All packets pass through the thread of that loop, so large values are several times slower than
 * with the TCP proxy. Unlike the proxy, the switch also delays TCP handshakes between sites. */
#include <errno.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/each.h"
#include "flow.h"

#define PACKETS_PER_TURN 256
#define TICK_MS          50
#define SWEEP_NS         (5 * SEC_NS)

static struct station *add_station(struct packet_switch *sw, uint32_t machine)
{
    struct station station = {.machine = machine};
    int err = namespaces_add(
        &sw->namespaces, machine != 0 ? NAMESPACE_OF_MEMBER : NAMESPACE_OF_CLIENTS, &station.netns);
    station.diag = err != 0 ? err : namespaces_open_diag(&sw->namespaces, &station.netns);
    if (station.diag < 0) {
        if (err == 0) {
            (void)close(station.netns.fd);
        }
        sw->err = station.diag;
        return NULL;
    }
    struct station *kept = mem_alloc(sw->mem, sizeof(*kept));
    *kept = station;
    *ARRAY_PUSH(sw->mem, sw->stations) = kept;
    return kept;
}

static struct station *station_of(const struct packet_switch *sw, uint32_t machine)
{
    ARRAY_EACH (it, sw->stations) {
        if ((*it)->machine == machine) {
            return *it;
        }
    }
    return NULL;
}

/* Delivers the packets that are due, and sets the alarm for the next one. */
static void deliver_due(struct packet_switch *sw)
{
    int64_t next_ns = forwarding_deliver_due(sw);
    if (next_ns != sw->alarm_ns && next_ns != INT64_MAX) {
        const int64_t at_ns = sw->origin_ns + next_ns;
        const struct itimerspec alarm = {.it_value = {at_ns / SEC_NS, at_ns % SEC_NS}};
        (void)timerfd_settime(sw->alarm, TFD_TIMER_ABSTIME, &alarm, NULL);
    }
    sw->alarm_ns = next_ns;
}

static void receive(struct packet_switch *sw)
{
    for (int count = 0, device = 0; count < PACKETS_PER_TURN; count++) {
        const struct slice packet = hub_peek(&sw->hub, &device);
        if (packet.len == 0) {
            return;
        }
        ARRAY_EACH (it, sw->stations) {
            if ((*it)->netns.hub_index == device) {
                forwarding_receive(sw, *it, packet);
            }
        }
        hub_pop(&sw->hub);
    }
}

static void on_readable(uv_poll_t *handle, int status, int events)
{
    struct packet_switch *sw = handle->data;
    uint64_t expirations;
    (void)status;
    (void)events;
    if (handle == &sw->alarm_poll && read(sw->alarm, &expirations, sizeof(expirations)) > 0) {
        sw->alarm_ns = INT64_MAX;
    }
    sw->is_in_callback = true;
    receive(sw);
    deliver_due(sw);
    sw->is_in_callback = false;
}

static void on_tick(uv_timer_t *timer)
{
    struct packet_switch *sw = timer->data;
    const int64_t now_ns = switch_now_ns(sw);
    sw->is_in_callback = true;
    waits_review(sw, now_ns);
    if (now_ns - sw->swept_ns >= SWEEP_NS) {
        sw->swept_ns = now_ns;
        flows_sweep(sw);
    }
    sw->is_in_callback = false;
}

static void watch(struct packet_switch *sw, uv_poll_t *handle, int fd)
{
    int err = uv_poll_init(sw->loop, handle, fd);
    ASSERT(err == 0);
    handle->data = sw;
    uv_poll_start(handle, UV_READABLE, on_readable);
}

int switch_check(void)
{
    struct namespaces namespaces;
    struct netns netns = {.fd = -1};
    int err = namespaces_init(&namespaces);
    err = err != 0 ? err : namespaces_add(&namespaces, NAMESPACE_OF_MEMBER, &netns);
    int hub = err != 0 ? err : namespaces_open_hub(&namespaces);
    if (hub >= 0) {
        (void)close(hub);
    }
    if (netns.fd >= 0) {
        (void)close(netns.fd);
    }
    namespaces_fini(&namespaces);
    return hub < 0 ? hub : 0;
}

int switch_open(struct packet_switch *sw)
{
    map_init(&sw->routes, sw->mem);
    map_init(&sw->ends, sw->mem);
    list_init(&sw->flows);
    list_init(&sw->delaying);
    list_init(&sw->waiting);
    int err = namespaces_init(&sw->namespaces);
    err = err != 0 ? err : hub_open(&sw->hub, namespaces_open_hub(&sw->namespaces));
    if (err != 0 || add_station(sw, 0) == NULL) {
        return err != 0 ? err : sw->err;
    }
    sw->alarm = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
    if (sw->alarm < 0) {
        return -errno;
    }
    sw->is_open = true;
    watch(sw, &sw->hub_poll, sw->hub.socket);
    watch(sw, &sw->alarm_poll, sw->alarm);
    uv_timer_init(sw->loop, &sw->ticker);
    sw->ticker.data = sw;
    uv_timer_start(&sw->ticker, on_tick, TICK_MS, TICK_MS);
    return 0;
}

void switch_close(struct packet_switch *sw)
{
    if (sw->is_open) {
        sw->is_open = false;
        uv_close((uv_handle_t *)&sw->hub_poll, NULL);
        uv_close((uv_handle_t *)&sw->alarm_poll, NULL);
        uv_close((uv_handle_t *)&sw->ticker, NULL);
        (void)close(sw->alarm);
    }
    ARRAY_EACH (it, sw->stations) {
        (void)close((*it)->diag);
        (void)close((*it)->netns.fd);
    }
    sw->stations.count = 0;
    hub_close(&sw->hub);
    namespaces_fini(&sw->namespaces);
}

const struct netns *switch_plug(struct packet_switch *sw, uint32_t machine)
{
    const struct station *station = station_of(sw, machine);
    station = station != NULL ? station : add_station(sw, machine);
    return station != NULL ? &station->netns : NULL;
}

void switch_route(struct packet_switch *sw, uint32_t machine, const struct address *address)
{
    flows_add_route(sw, station_of(sw, machine), address);
}

bool switch_has_route(const struct packet_switch *sw, const struct address *address)
{
    return map_get(&sw->routes, address->ports[SIDE_OUTER]) != NULL;
}

int switch_socket(struct packet_switch *sw, uint32_t machine)
{
    const struct station *station = station_of(sw, machine);
    int fd = station != NULL ? namespaces_open_tcp(&sw->namespaces, &station->netns) : -ENETDOWN;
    sw->err = fd < 0 ? fd : sw->err;
    return fd;
}

void switch_update(struct packet_switch *sw, int64_t now_ns)
{
    waits_review(sw, now_ns);
    list_each (it, &sw->flows) {
        struct flow *flow = container_of(it, struct flow, link);
        forwarding_resume(sw, &flow->dialler);
        forwarding_resume(sw, &flow->server);
    }
    deliver_due(sw);
}

void switch_reset(struct packet_switch *sw, uint32_t a, uint32_t b)
{
    list_each (it, &sw->flows) {
        struct flow *flow = container_of(it, struct flow, link);
        if ((flow->dialler.machine == a && flow->server.machine == b) ||
            (flow->dialler.machine == b && flow->server.machine == a)) {
            forwarding_reset(sw, flow);
        }
    }
}

void switch_power_off(struct packet_switch *sw, uint32_t machine)
{
    list_each (it, &sw->flows) {
        struct flow *flow = container_of(it, struct flow, link);
        if (flow->dialler.machine == machine) {
            forwarding_forget(sw, &flow->dialler);
        }
        if (flow->server.machine == machine && flow->server.has_sent) {
            forwarding_forget(sw, &flow->server);
        }
    }
}

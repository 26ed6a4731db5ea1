/* `random-command`: life cycles whose requests are commands of quoratectl, and the commands that
 * make several calls. Each has to send what its words say, and to print and exit as the answers
 * say. */
#include "base/text.h"
#include "command.h"

/* For the login, whose own limit is 2 s. A transaction has no limit, and is killed. */
#define LOGIN_NS (3 * SEC_NS)

struct command_route {
    struct route route;
    struct invocation *command;
};

static void check_result(const struct invocation *c, const struct nested_call *call)
{
    const struct nested *n = c->nested;
    struct activity *a = n->activity;
    const struct nested_call *last = nested_last(n, NULL);
    invocation_check(c, call != NULL && slice_eq(call->request, activity_pack(a, c->request)),
                     "has not sent its request", n->input);
    if (call == NULL || !n->exited) {
        invocation_check(c, !nested_succeeded(last), "has not ended", slice_of(NULL, 0));
    } else if (!nested_succeeded(last)) {
        struct buf error = {.mem = n->err.mem};
        buf_add_slice(&error, last->answer);
        invocation_check(c, n->code != 0 && text_find(buf_slice(&n->err), buf_cstr(&error)) >= 0,
                         "has not failed with the error of its call", last->answer);
        buf_fini(&error);
    } else {
        const void *response = activity_unpack(a, call->method->response, call->answer);
        invocation_check(c, n->code == 0, "has failed although its call has succeeded",
                         slice_of(NULL, 0));
        invocation_check_output(c, &response, response != NULL);
    }
}

/* `alarm disarm` has to disarm each alarm that it has found, and print those that it has ended. */
static void check_disarming(const struct invocation *c)
{
    const struct nested *n = c->nested;
    struct activity *a = n->activity;
    if (!n->exited || !nested_succeeded(nested_last(n, NULL))) {
        invocation_check(c, !n->exited || n->code != 0, "has succeeded although a call has failed",
                         slice_of(NULL, 0));
        return;
    }
    const Etcdserverpb__AlarmResponse *found =
        activity_unpack(a, client_alarm.response, n->calls.items[0].answer);
    const void **ended = activity_alloc(a, n->calls.count * sizeof(void *));
    bool all = n->code == 0 && n->calls.count > found->n_alarms;
    for (size_t i = 0; i < found->n_alarms && all; i++) {
        Etcdserverpb__AlarmRequest *request = MESSAGE(a, alarm_request);
        request->action = ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__DEACTIVATE;
        request->memberid = found->alarms[i]->memberid;
        request->alarm = found->alarms[i]->alarm;
        all = slice_eq(n->calls.items[i + 1].request, activity_pack(a, request));
        ended[i] = activity_unpack(a, client_alarm.response, n->calls.items[i + 1].answer);
    }
    invocation_check(c, all, "has not disarmed each alarm", slice_of(NULL, 0));
    invocation_check_output(c, ended, all ? found->n_alarms : 0);
}

static void on_done(struct nested *n)
{
    const struct invocation *c =
        container_of(n->activity->route, struct command_route, route)->command;
    const struct nested_call *call = nested_last(n, c->method);
    if (c->request != NULL) {
        check_result(c, call);
    } else {
        check_disarming(c);
    }
    activity_answer(n->activity, c->method, call != NULL ? call->status : GRPC_CANCELED,
                    call != NULL ? call->answer : slice_str("context canceled"));
}

static bool take_call(struct activity *a, const struct client_method *method, const void *request,
                      int64_t timeout_ns)
{
    struct command_route *r = container_of(a->route, struct command_route, route);
    bool asks_each =
        method == &client_status || method == &client_hash_kv || method == &client_defragment;
    size_t endpoint = asks_each || !one_in(a, 5) ? draw_endpoint(a) : 0;
    r->command = asks_each && endpoint == 0 ? NULL : invocation_of(a, method, request);
    if (method == &client_alarm && ((const Etcdserverpb__AlarmRequest *)request)->action ==
                                       ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__DEACTIVATE) {
        r->command = invocation_new(a);
        r->command->method = method;
        invocation_add(r->command, "alarm");
        invocation_add(r->command, "disarm");
    }
    if (r->command == NULL) {
        return false;
    }
    invocation_add_connection(r->command, endpoint, timeout_ns);
    nested_start(r->command->nested, timeout_ns + LOGIN_NS, on_done);
    return true;
}

void random_command(struct activity *a)
{
    static activity_step *const others[] = {
        ask_endpoints_by_command, ask_endpoints_by_command, watch_by_command,  watch_by_command,
        hold_by_command,          hold_by_command,          mirror_by_command, run_offline_command};
    if (a->actor->config.tls != NULL) {
        begin_any_life_cycle(a); /* the commands have no certificates */
    } else if (one_in(a, 2)) {
        others[rng_below(&a->rng, sizeof(others) / sizeof(others[0]))](a);
    } else {
        struct command_route *r = activity_alloc(a, sizeof(*r));
        r->route.call = take_call;
        a->route = &r->route;
        begin_any_life_cycle(a);
    }
}

/* Finds the expectation that a key is absent although nobody has tried to write it, as with a
 * misspelt key. */
#include "base/text.h"
#include "impl.h"
#include "journal/call_parts.h"
#include "pb/rpc.pb-c.h"
#include "scenario/command.h"

/* The keys of a RangeRequest. */
struct key_search {
    struct part_visitor visitor;
    struct slice key;
    struct slice end;
    bool is_found;
};

static bool covers(const struct key_search *search, struct slice key)
{
    if (search->end.len == 0) {
        return slice_eq(key, search->key);
    }
    const bool is_open = search->end.len == 1 && search->end.ptr[0] == 0;
    return slice_cmp(key, search->key) >= 0 && (is_open || slice_cmp(key, search->end) < 0);
}

static void visit_part(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    struct key_search *search = container_of(visitor, struct key_search, visitor);
    if (part->descriptor == &etcdserverpb__put_request__descriptor) {
        const Etcdserverpb__PutRequest *put = (const void *)part;
        search->is_found |= covers(search, pb_slice(put->key));
    }
}

/* A command that could not log in has made no call for its key. */
static bool is_named_by_command(const struct scenario *s, const struct key_search *search)
{
    for (size_t i = 0; i < s->step_count; i++) {
        const struct ctl_action *ctl = &s->steps[i].action.ctl;
        if (ctl_action_is(ctl, "put", NULL) &&
            covers(search, slice_str(ctl_action_argument(ctl)))) {
            return true;
        }
    }
    return false;
}

static bool may_be_written(struct journal *journal, struct slice key, struct slice end)
{
    struct key_search search = {{visit_part}, key, end, false};
    ARRAY_EACH (call, journal->calls.calls) {
        if (call->method == METHOD_PUT || call->method == METHOD_TXN) {
            void *request = call_request(call, journal->mem);
            message_visit(request, &search.visitor);
            pb_free(journal->mem, request);
        }
        /* The server chooses the keys of these. */
        if (search.is_found || call->method == METHOD_LOCK || call->method == METHOD_CAMPAIGN) {
            return true;
        }
    }
    return is_named_by_command(journal->s, &search);
}

static void check_range(struct journal *journal, struct position at, struct slice key,
                        struct slice end)
{
    if (may_be_written(journal, key, end)) {
        return;
    }
    struct buf text = {.mem = journal->mem};
    buf_printf(&text, "this expectation has tested nothing: no request has tried to write %s",
               end.len > 0 ? "a key in the range from " : "");
    text_printable(&text, key);
    rule_broken(journal, RULE_EXPECT_TESTED,
                (struct breach){.at = at,
                                .text = buf_cstr(&text),
                                .why = "correct the key, or add the step that writes it; a read "
                                       "that only has to succeed takes `expect: ok`"});
}

static void check_read(struct journal *journal, const struct step *step, const struct call *call)
{
    Etcdserverpb__RangeRequest *request = call_request(call, journal->mem);
    Etcdserverpb__RangeResponse *response = call_response(call, journal->mem);
    if (request != NULL && response != NULL && response->count == 0) {
        check_range(journal, step->at, pb_slice(request->key), pb_slice(request->range_end));
    }
    pb_free(journal->mem, (void *)request);
    pb_free(journal->mem, (void *)response);
}

static bool sees_all_writers(const struct journal *journal)
{
    return (journal->system->lacks & NEEDS_ETCD_API) == 0 && !has_other_clients(journal) &&
           journal->s->app_count == 0 && !journal->s->data.given;
}

/* True if the step is a `get` whose expectation is only met by an output without keys. */
static bool expects_no_key(const struct step *step)
{
    const struct step_expect *e = &step->expect;
    bool expects_none = e->stdout_text != NULL && *e->stdout_text == '\0';
    ARRAY_EACH (text, e->contains) {
        expects_none |= strstr(*text, "\"Count\" : 0") != NULL;
    }
    return expects_none && ctl_action_is(&step->action.ctl, "get", NULL);
}

void check_absent_keys(struct journal *journal)
{
    const struct scenario *s = journal->s;
    if (!sees_all_writers(journal)) {
        return;
    }
    for (size_t i = 0; i < s->step_count; i++) {
        const struct call *call =
            expects_no_key(&s->steps[i]) ? step_last_call(journal, &journal->steps[i]) : NULL;
        if (call != NULL && call->method == METHOD_RANGE) {
            check_read(journal, &s->steps[i], call);
        }
    }
    for (size_t i = 0; i < s->end_count; i++) {
        for (size_t k = 0; k < s->ends[i].key_count; k++) {
            const struct key_expect *e = &s->ends[i].keys[k];
            if (e->value == NULL && strstr(e->key, "${") == NULL) {
                check_range(journal, e->at, slice_str(e->key), slice_str(""));
            }
        }
    }
}

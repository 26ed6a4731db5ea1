/* Carries out the steps that applications send to QUORATE_CONTROL, and says what became of them. */
#include "base/text.h"
#include "run.h"
#include "timeline/instances.h"

#define LOSE_RESPONSE "lose-response"
#define UNDO_ALL      "undo-all"
#define UNDO_TICKET   SIZE_MAX /* the ticket of any other step is its index, plus 1 */
#define TIMELINE_OVER "the timeline has ended; raise `until`\n"

enum {
    STATUS_PENDING = 0,
    STATUS_DONE = 200,
    STATUS_INVALID = 400,
    STATUS_FORBIDDEN = 403,
    STATUS_NOT_DONE = 409
};

static int respond(struct task_question *q, int status, const char *text)
{
    buf_add_str(q->response, text);
    return status;
}

/* Returns the keys of the step on one line, without the braces of JSON. */
static const char *keys_of(struct slice text, struct buf *line)
{
    text = text_trim(text);
    if (text.len >= 2 && text.ptr[0] == '{' && text.ptr[text.len - 1] == '}') {
        text = text_trim(slice_of(text.ptr + 1, text.len - 2));
    }
    for (size_t i = 0; i < text.len; i++) {
        buf_add_u8(line, text.ptr[i] < ' ' ? ' ' : text.ptr[i]);
    }
    return buf_cstr(line);
}

static bool starts_with_word(const char *keys, const char *word)
{
    return slice_starts_with(slice_str(keys + (*keys == '"')), word);
}

/* True if the word that begins the keys stands alone, or is a key with no value or `true`. */
static bool stands_alone(const char *keys, const char *word)
{
    const char *rest = strstr(keys, word) + strlen(word);
    rest += strspn(rest, "\": ");
    return *rest == '\0' || strcmp(rest, "true") == 0 || strcmp(rest, "null") == 0;
}

static int begin_undoing(struct run *run, const char *keys, struct task_question *q)
{
    if (!stands_alone(keys, UNDO_ALL)) {
        return respond(q, STATUS_INVALID, "send the word " UNDO_ALL " alone\n");
    }
    undo_all_begin(run);
    q->ticket = UNDO_TICKET;
    return STATUS_PENDING;
}

static int conclude_undoing(struct run *run, struct task_question *q)
{
    const char *failure = NULL;
    if (run->journal->phase != RUN_TIMELINE) {
        return respond(q, STATUS_NOT_DONE, TIMELINE_OVER);
    }
    if (!undo_all_is_over(run, &failure)) {
        return STATUS_PENDING;
    }
    return failure != NULL
               ? respond(q, STATUS_NOT_DONE, failure)
               : respond(q, STATUS_DONE, "all steps are undone, and the cluster is healthy\n");
}

size_t control_add_step(struct run *run, const char *keys, struct buf *errors)
{
    size_t index = added_steps_add(run, keys, true, errors);
    if (index != SIZE_MAX) {
        struct step *step = &nemesis_scenario(run->nemesis)->steps[index];
        step->at = step->action.at = run->s->control_at;
        /* The application's turn is still in progress, and the step may end its process. */
        engine_set(run->engine, &run->timeline->steps[index].trigger,
                   journal_now(run->journal) + 1);
    }
    return index;
}

static int lose_response(struct run *run, struct app_process *process, const char *keys,
                         struct task_question *q)
{
    if (!stands_alone(keys, LOSE_RESPONSE)) {
        return respond(q, STATUS_INVALID,
                       "send the word " LOSE_RESPONSE
                       " alone, or with a call such as {method: Put}\n");
    }
    if (!journal_can(run->journal, SEES_CALLS)) {
        return respond(q, STATUS_NOT_DONE, LOSE_RESPONSE " needs etcd's API\n");
    }
    if (journal_clients_have_tls(run->journal) && !journal_can(run->journal, DECRYPTS_TLS)) {
        return respond(q, STATUS_NOT_DONE, LOSE_RESPONSE " with TLS needs --on sim:etcd\n");
    }
    lost_response_arm(run->timeline, (size_t)(process->view - run->journal->instances));
    return respond(q, STATUS_DONE,
                   "the response to your next successful Put or Txn will be lost\n");
}

static int begin(struct run *run, struct app_process *process, const char *keys,
                 struct task_question *q)
{
    if (!run->s->control) {
        return respond(q, STATUS_FORBIDDEN, "the scenario needs `control: true` to take steps\n");
    }
    if (*keys == '\0') {
        return respond(q, STATUS_INVALID, "send a step as the body, such as `crash: leader`\n");
    }
    if (run->journal->phase != RUN_TIMELINE) {
        return respond(q, STATUS_NOT_DONE, TIMELINE_OVER);
    }
    if (starts_with_word(keys, LOSE_RESPONSE) && strchr(keys, '{') == NULL) {
        return lose_response(run, process, keys, q);
    }
    if (starts_with_word(keys, UNDO_ALL)) {
        return begin_undoing(run, keys, q);
    }
    undo_all_note_origin(run);
    size_t index = control_add_step(run, keys, q->response);
    if (index == SIZE_MAX) {
        return STATUS_INVALID;
    }
    q->ticket = index + 1;
    return STATUS_PENDING;
}

static int conclude(struct run *run, size_t index, struct task_question *q)
{
    const struct step *step = &run->s->steps[index];
    struct step_record *record = &run->journal->steps[index];
    /* The application may have to make the call for which the step waits. */
    if (step->action.kind == ACTION_CALL && record->phase == STEP_FIRED) {
        buf_printf(q->response, "armed: %s\n", record->title);
        return STATUS_DONE;
    }
    if (record->finished_ns == NEVER_NS) {
        return run->journal->phase == RUN_TIMELINE ? STATUS_PENDING
                                                   : respond(q, STATUS_NOT_DONE, TIMELINE_OVER);
    }
    if (run->timeline->steps[index].is_withdrawn) {
        return respond(q, STATUS_NOT_DONE, UNDO_ALL " has canceled the step\n");
    }
    if (run->timeline->steps[index].refusal != NULL) {
        buf_printf(q->response, "%s\n", run->timeline->steps[index].refusal);
        return STATUS_NOT_DONE;
    }
    if (record->fired_ns == NEVER_NS && step->action.kind == ACTION_CTL && *record->got != '\0') {
        buf_printf(q->response, "the command cannot start: %s\n", record->got);
        return STATUS_NOT_DONE;
    }
    if (record->fired_ns == NEVER_NS && step->trigger.kind == TRIGGER_WHEN) {
        return respond(q, STATUS_NOT_DONE,
                       "the condition was not true in time, or the step then had no target\n");
    }
    if (record->fired_ns == NEVER_NS || record->misses > 0) {
        record->misses = 0; /* the application knows, so the run needs no caveat */
        return respond(q, STATUS_NOT_DONE,
                       "the step has no target now, as when no member leads or that one is down\n");
    }
    if (record->op == SIZE_MAX) {
        buf_printf(q->response, "%s\n", record->title != NULL ? record->title : "done");
        return STATUS_DONE;
    }
    const struct op *op = &run->journal->ops.items[record->op];
    struct task *command = run->timeline->steps[index].node;
    if (op->outcome != LOAD_OK) {
        buf_printf(q->response, "the command failed: %s\n", op->result);
        return STATUS_NOT_DONE;
    }
    if (command != NULL) {
        buf_add_slice(q->response, task_output(command, ENV_STDOUT));
    }
    return STATUS_DONE;
}

void control_take(struct run *run, struct app_process *process, struct task_question *q)
{
    if (q->ticket != 0) {
        q->status =
            q->ticket == UNDO_TICKET ? conclude_undoing(run, q) : conclude(run, q->ticket - 1, q);
        return;
    }
    struct buf line = {.mem = run->mem};
    q->status = begin(run, process, keys_of(q->text, &line), q);
    if (process->view->asked_steps++ < INSTANCE_LINES_KEPT) {
        bool is_refused = q->status != STATUS_PENDING && q->status != STATUS_DONE;
        journal_add_row(run->journal, is_refused ? ROW_PLAIN : ROW_STORY, process->view->name,
                        text_printf(run->journal->mem, "asks for `%s`%s",
                                    app_shown(run->timeline, buf_slice(&line)),
                                    is_refused ? ", which is refused" : ""));
    }
    buf_fini(&line);
}

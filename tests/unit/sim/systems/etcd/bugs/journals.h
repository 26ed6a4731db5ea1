/* Forges the journal of a run on three members of etcd, in two forms: with the cause of a known
 * bug, and (`wrong`) with the same failure but without that cause. */
#ifndef TEST_JOURNALS_H
#define TEST_JOURNALS_H

#include "base/text.h"
#include "etcd/log.h"
#include "etcd_bugs/recognise.h"
#include "etcd_bugs/table.h"
#include "facts/facts.h"
#include "journal/member_state.h"
#include "journal/rule_results.h"
#include "limit.h"
#include "systems/systems.h"

#define S(seconds) ((seconds)*SEC_NS)

static struct engine engine;
static struct target target = {.etcd = true, .simulated = true};
static struct scenario scenario;
static struct member_spec specs[3];
static struct journal *journal;

static inline void at(int64_t time_ns)
{
    engine.now_ns = now = time_ns;
}

static inline void taps_messages(void)
{
    static const bool reads_messages = true;
    journal->platform.reads_messages = &reads_messages;
}

static inline void model_sees(enum incident_kind kind, size_t member)
{
    taps_messages();
    *PUSH(journal, *journal->incidents) = (struct incident){kind, member, "n1", now, now, NULL, 0};
}

static inline void starts(size_t member)
{
    journal->members[member].running = true;
    incidents_note_start(journal, member, target.version);
}

static inline void restarts(size_t member)
{
    incidents_note_end(journal, member);
    at(now + MS_NS);
    starts(member);
}

static inline void logs(size_t member, const char *message, const char *fields)
{
    const char *line = text_printf(journal->mem, "{\"msg\":\"%s\"%s}\n", message, fields);
    incidents_note_log(journal, member, slice_str(line));
}

static inline void suffers(size_t member, unsigned effects, int64_t to_ns)
{
    *PUSH(journal, journal->faults) =
        (struct fault){.from_ns = now, .to_ns = to_ns, .effects = effects, .victims = bit(member)};
}

static inline void becomes(size_t member, enum obs_role role, member_id_t leader)
{
    *PUSH(journal, journal->roles) = (struct role_change){now, member, false, role, 2, leader};
}

static inline void shows(size_t member, index_t index, revision_t revision)
{
    at(now + MS_NS);
    *PUSH(journal, journal->polls) = (struct applied_poll){now, index, revision, member, 0};
}

static inline void fails_with(enum rule_name rule, struct breach breach)
{
    journal->end_ns = now;
    rule_broken(journal, rule, breach);
}

static inline void fails(enum rule_name rule, const char *text)
{
    fails_with(rule, (struct breach){.text = text});
}

static inline void exits(const char *words)
{
    incidents_note_end(journal, 0);
    fails_with(RULE_NODE_EXIT, (struct breach){.details = words, .members = bit(0)});
    journal->failures.items->exited = &journal->members[0];
}

static inline void begin(const char *version)
{
    static const char *const names[] = {"n1", "n2", "n3"};
    pool = mem_pool_new(1 << 26, -1);
    mem = mem_pool_mem(pool);
    journal = journal_new(mem, system_of(&target));
    journal->engine = &engine;
    journal->s = &scenario;
    journal->options.target = &target;
    journal->member_count = 3;
    journal->oracle.pre_vote = true;
    PUSH(journal, journal->epochs)->member = SIZE_MAX;
    scenario = (struct scenario){.members = specs, .member_count = 3};
    target.version = version;
    user = NULL;
    at(0);
    call_log_init(&journal->calls, mem, now_ns, NULL);
    client = call_log_client(&journal->calls, "c", SOURCE_COMMAND);
    for (size_t i = 0; i < 3; i++) {
        specs[i] = (struct member_spec){
            .name = names[i], .client_url = text_printf(journal->mem, "http://%s", names[i])};
        journal->members[i] = (struct member_view){.spec = &specs[i], .index = i, .id = 0xa + i};
        starts(i);
    }
}

/* Returns the match of the journal's failure, or without one that of its divergence. */
static inline struct bug_match match_of(void (*run)(void), const char *version)
{
    begin(version);
    run();
    if (journal->system->before_checks != NULL) {
        journal->system->before_checks(&(struct facts){.journal = journal});
    }
    struct bug_match match = journal->failures.count > 0 ? journal->failures.items->match
                             : journal->split != NULL    ? journal->split->match
                                                         : (struct bug_match){0};
    mem_pool_free(pool);
    return match;
}

static inline void check_bug(void (*run)(void), const char *name, const char *version, bool hides)
{
    const struct bug *bug = bug_named(name);
    assert_non_null(bug);
    wrong = false;
    struct bug_match match = match_of(run, version);
    assert_ptr_equal(match.bug, bug);
    assert_int_equal(*match.undecided != '\0', hides);
    if (bug->fixed[0] != NULL) {
        match = match_of(run, bug->fixed[0]);
        assert_true(match.bug == NULL && match.resembles == bug);
    }
    target.etcd = false; /* the same failure of quorated is never a bug of etcd */
    match = match_of(run, version);
    target.etcd = true;
    assert_true(match.bug == NULL && match.resembles == NULL);
    wrong = true;
    match = match_of(run, version);
    assert_true(match.bug == NULL && match.resembles == NULL);
}

#define BOTH_FORMS(name, bug, version, hides)         \
    static void name(void);                           \
    static void test_##name(void **state)             \
    {                                                 \
        (void)state;                                  \
        check_bug(name, bug, "etcd " version, hides); \
    }                                                 \
    static void name(void)

/* These define the test of a bug after which a part of the run is not checked, and of one that
 * hides nothing. */
#define KNOWN(name, bug, version)    BOTH_FORMS(name, bug, version, true)
#define ISOLATED(name, bug, version) BOTH_FORMS(name, bug, version, false)

#endif

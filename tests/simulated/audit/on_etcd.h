/* Runs a scenario on the etcd in PATH, in the simulator. */
#ifndef TESTS_AUDIT_ON_ETCD_H
#define TESTS_AUDIT_ON_ETCD_H

#include "base/each.h"
#include "base/fmt.h"
#include "diagnosis/diagnosis.h"
#include "support/broken_etcd.h"
#include "support/told.h"

#define HEAD "version: 2\nscenario: t\n"

/* `platform` is a value of --on. */
static inline const struct target *find_target(struct fixture *f, const char *platform)
{
    struct target *target = mem_zalloc(mem_pool_mem(f->pool), 1, sizeof(*target));
    assert_int_equal(run_find_target(platform, target, &f->told), 0);
    return target;
}

/* Follows setup(). If the fixture's event has a function, that is called before the warm-up.
 * `beside` is the command after `--`, or NULL. */
static inline void go_beside(struct fixture *f, const char *platform, const char *const *beside)
{
    struct run_options options = run_options_default(1);
    options.apps.beside = beside;
    options.target = find_target(f, platform);
    run_free(f->run);
    f->run = run_new(f->s, &options);
    if (f->event.run != NULL) {
        engine_set(f->run->engine, &f->event, 0);
    }
    go(f);
}

static inline void go_on(struct fixture *f, const char *platform)
{
    go_beside(f, platform, NULL);
}

/* Runs a broken binary beside an idle application, and then alone. Each rule that it breaks alone
 * has to fail in both runs, unless the first reports it as unchecked or exempted. */
static inline void go_on_broken(struct fixture *f, const char *platform)
{
    static const char *const idle[] = {"sleep", "1", NULL};
    static struct rule_tally beside;
    const struct engine_event event = f->event;
    go_beside(f, platform, idle);
    beside = f->run->journal->tally;
    engine_cancel(f->run->engine, &f->event);
    f->event = event;
    buf_clear(&f->told);
    go_on(f, platform);
    for (size_t i = 0; i < RULE_COUNT; i++) {
        const struct rule_count *alone = &f->run->journal->tally.rules[i];
        bool is_declared = (beside.rules[i].lacks & ~alone->lacks) != 0 ||
                           beside.rules[i].exempted > alone->exempted;
        /* An application is what that one rule asks of the scenario. */
        if (alone->broken > 0 && i != RULE_SOME_CHECK && beside.rules[i].broken == 0 &&
            !is_declared) {
            fail_msg("beside an idle application, %s neither fails nor is unchecked",
                     rule_at(i)->id);
        }
    }
}

/* Follows setup(). */
static inline void go_broken(struct fixture *f, const char *function, enum breakage how)
{
    char directory[] = "/tmp/quorate-broken-XXXXXX";
    static char platform[64];
    assert_non_null(mkdtemp(directory));
    fmt(platform, sizeof(platform), "sim:etcd=%s/etcd", directory);
    const char *path = strchr(platform, '=') + 1;
    broken_etcd_write(find_target(f, "sim:etcd")->path, function, how, path);
    go_on_broken(f, platform);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(directory), 0);
}

static inline void run_broken(struct fixture *f, const char *text, const char *function,
                              enum breakage how)
{
    setup(f, text, false);
    go_broken(f, function, how);
}

/* The run has a failure with this fingerprint and these words, which is no known bug. */
static inline void assert_failure(struct fixture *f, const char *fingerprint, const char *words)
{
    ARRAY_EACH (failure, f->run->journal->failures) {
        if (slice_starts_with(slice_str(failure->checker), fingerprint) &&
            strstr(diagnosis_of(f->run->journal, failure)->text, words) != NULL &&
            failure->match.bug == NULL) {
            return;
        }
    }
    ARRAY_EACH (failure, f->run->journal->failures) {
        print_error("%s: %s\n", failure->checker, failure->text);
    }
    fail_msg("no failure %s says \"%s\"", fingerprint, words);
}

#endif

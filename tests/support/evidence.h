/* Claims by which a test shows that a row of the table of rules works. After a run, a test says
 *
 *   BROKEN(RULE_X)      the run broke this rule
 *   EXEMPTED(EXEMPTION_Y)   the run used this exemption, and broke no rule that lists it
 *   BEYOND(EXEMPTION_Y)    the run, which lies just outside of the exemption, broke such a rule
 *
 * A claim fails its test unless it holds for one of the last two runs that evidence_note has got.
 * A test that ends without having made every claim in its source file fails, too. So the claims
 * in the sources are true if the tests pass, and tests/unit/sim/rules/test_evidence.c only has to
 * look for them. */
#ifndef TESTS_SUPPORT_EVIDENCE_H
#define TESTS_SUPPORT_EVIDENCE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "rules/table.h"

enum evidence_kind {
    EVIDENCE_BROKEN,
    EVIDENCE_EXEMPTED,
    EVIDENCE_BEYOND,
    EVIDENCE_KINDS
};

struct evidence_claims {
    bool made[EVIDENCE_KINDS][RULES_MAX]; /* by the number of the rule or exempt */
};

struct test_evidence {
    struct rule_tally runs[2];
    struct evidence_claims claims;
    int process;
};

/* Weak, so that the files of one program share it. */
__attribute__((weak)) struct test_evidence evidence;

static inline void evidence_note(const struct rule_tally *tally)
{
    evidence.runs[1] = evidence.runs[0];
    evidence.runs[0] = *tally;
    evidence.process = getpid();
}

/* Notes the rules that the output of `quorate run` or `quorate campaign` names as broken, and
 * the exemptions whose reason it has in one line, as with --json. */
static inline void evidence_note_output(const char *printed)
{
    struct rule_tally tally = {0};
    char line[128];
    for (size_t i = 0; i < RULE_COUNT; i++) {
        tally.rules[i].broken =
            snprintf(line, sizeof(line), " quorate explain %s\n", rule_at(i)->id) > 0 &&
            strstr(printed, line) != NULL;
    }
    for (enum exemption_name i = EXEMPTION_NONE + 1; i < EXEMPTION_COUNT; i++) {
        tally.exemptions[i] = strstr(printed, exemption_at(i)->reason) != NULL;
    }
    evidence_note(&tally);
}

static inline bool evidence_shows(const struct rule_tally *run, enum evidence_kind kind,
                                  size_t number)
{
    if (kind == EVIDENCE_BROKEN) {
        return run->rules[number].broken > 0;
    }
    bool broken = false;
    for (size_t i = 0; i < RULE_COUNT; i++) {
        broken |= run->rules[i].broken > 0 && rule_has_exemption(rule_at(i), number);
    }
    return kind == EVIDENCE_BEYOND ? broken : !broken && run->exemptions[number] > 0;
}

static inline bool evidence_claim(enum evidence_kind kind, size_t number)
{
    evidence.claims.made[kind][number] = true;
    return evidence_shows(&evidence.runs[0], kind, number) ||
           evidence_shows(&evidence.runs[1], kind, number);
}

#define BROKEN(rule)        assert_true(evidence_claim(EVIDENCE_BROKEN, rule))
#define EXEMPTED(exemption) assert_true(evidence_claim(EVIDENCE_EXEMPTED, exemption))
#define BEYOND(exemption)   assert_true(evidence_claim(EVIDENCE_BEYOND, exemption))

/* The last run names the rule as not checked, wholly or in part, for the lack of this precondition.
 */
#define UNCHECKED(rule, need) assert_true((evidence.runs[0].rules[rule].lacks & (need)) != 0)

/* Writes a claim as it stands in a source file. Returns false if there is no such row. */
static inline bool evidence_spell(enum evidence_kind kind, size_t number, char text[128])
{
    static const char *const kinds[] = {"BROKEN", "EXEMPTED", "BEYOND"};
    static const char *const rules[RULES_MAX] = {
#define RULE(NAME, ...) "RULE_" #NAME,
#define EXEMPTION(...)
#include "rules/table/all.def"
    };
    static const char *const exemptions[RULES_MAX] = {
        NULL,
#define RULE(...)
#define EXEMPTION(NAME, ...) "EXEMPTION_" #NAME,
#include "rules/table/all.def"
    };
    const char *name = kind == EVIDENCE_BROKEN ? rules[number] : exemptions[number];
    return name != NULL && snprintf(text, 128, "%s(%s)", kinds[kind], name) > 0;
}

/* Finds the claims in a source file. Returns false if it cannot be read. */
static inline bool evidence_read(const char *path, struct evidence_claims *claims)
{
    static char source[1 << 18];
    char claim[128];
    FILE *file = fopen(path, "r");
    if (file == NULL) {
        return false;
    }
    source[fread(source, 1, sizeof(source) - 1, file)] = '\0';
    for (int kind = 0; kind < EVIDENCE_KINDS; kind++) {
        for (size_t i = 0; i < RULES_MAX; i++) {
            claims->made[kind][i] = evidence_spell(kind, i, claim) && strstr(source, claim) != NULL;
        }
    }
    return fclose(file) == 0;
}

/* Tests run in the root of the tree, whatever path the compiler was given. */
static inline const char *evidence_source(void)
{
    const char *path = __BASE_FILE__;
    for (const char *at = path; (at = strstr(at, "tests/")) != NULL; at++) {
        path = at;
    }
    return path;
}

/* Where test files share a program, `main` is a macro, and only one of them runs (main.c.in). */
#ifdef main
int main(void);
extern int (*selected_main)(void);
#define EVIDENCE_FILE_RUNS (selected_main == main)
#else
#define EVIDENCE_FILE_RUNS true
#endif

__attribute__((destructor)) static void evidence_check(void)
{
    struct evidence_claims written;
    char claim[128];
    const char *source = evidence_source();
    bool is_child = evidence.process != 0 && evidence.process != getpid();
    if (!EVIDENCE_FILE_RUNS || is_child || getenv("CMOCKA_TEST_FILTER") != NULL) {
        return;
    }
    if (!evidence_read(source, &written)) {
        print_error("%s cannot be read: run the test in the root of the tree\n", source);
        _exit(1);
    }
    for (int kind = 0; kind < EVIDENCE_KINDS; kind++) {
        for (size_t i = 0; i < RULES_MAX; i++) {
            if (written.made[kind][i] && !evidence.claims.made[kind][i] &&
                evidence_spell(kind, i, claim)) {
                print_error("%s: %s was never reached\n", source, claim);
                _exit(1);
            }
        }
    }
}

#endif

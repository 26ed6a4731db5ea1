/* Reads lines that etcd 3.4, 3.5 and 3.7 have printed in the simulator. Stack traces and long lists
 * of members are cut off. Some lines of capnslog are made from the formats in etcd's source. In the
 * files beside this one, each line follows a tab, and before that what it has to mean:
 *
 *   +KIND, -KIND, !KIND        an incident begins, ends, or lasts a moment
 *   voter, learner             Raft's configuration has this member
 *   installed                  the member has installed the snapshot with this index
 *   slow                       a warning that counts as a metric
 *
 * Each may have =NUMBER, or =@NAME for a user. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "etcd/log.h"
#include "journal/incident.h"
#include "journal/journal.h"
#include "systems/systems.h"

#define FOLDER "tests/unit/sim/systems/etcd/check/"

static const char *const kinds[] = {
#define X(NAME, name, words) name,
    INCIDENTS(X)
#undef X
};

struct meaning {
    const char *name;
    uint64_t number;
    bool was_found;
};

static struct engine engine;
static struct mem_pool *pool;
static struct journal *journal;
static ARRAY(struct meaning) expected;
static bool was_begun[INCIDENT_KINDS];

static void begin(const char *version)
{
    static const struct member_spec spec = {.name = "n1"};
    pool = mem_pool_new(1 << 24, -1);
    journal = journal_new(mem_pool_mem(pool), &etcd_system);
    journal->engine = &engine;
    journal->member_count = 1;
    journal->members[0] = (struct member_view){.spec = &spec, .running = true};
    incidents_note_start(journal, 0, version);
    memset(&expected, 0, sizeof(expected));
}

static void parse_meanings(char *words)
{
    for (char *word = strtok(words, " "); word != NULL; word = strtok(NULL, " ")) {
        char *value = strchr(word, '=');
        uint64_t number = 0;
        if (value != NULL) {
            *value++ = '\0';
            number = *value == '@' ? incident_name(slice_str(value + 1)) : strtoull(value, NULL, 0);
        }
        *PUSH(journal, expected) = (struct meaning){word, number, false};
    }
}

static struct meaning *find(const char *sign, const char *name, bool any_number, uint64_t number)
{
    const char *word = text_printf(journal->mem, "%s%s", sign, name);
    for (struct meaning *m = expected.items; m != NULL && m < expected.items + expected.count;
         m++) {
        if (strcmp(m->name, word) == 0 && (any_number || m->number == number)) {
            return m;
        }
    }
    return NULL;
}

static void found(const char *line, const char *sign, const char *name, uint64_t number)
{
    struct meaning *m = find(sign, name, false, number);
    if (m == NULL) {
        fail_msg("%s%s=%#llx is not in: %s", sign, name, (unsigned long long)number, line);
    } else {
        m->was_found = true;
    }
}

/* Opens an incident of each kind. If the line has to end one with a number, another stays open. */
static void open_incidents(void)
{
    for (enum incident_kind kind = INCIDENT_FORCED; kind < INCIDENT_KINDS; kind++) {
        const struct meaning *ended = find("-", kinds[kind], true, 0);
        struct incident it = {
            .kind = kind, .to_ns = INT64_MAX, .number = ended ? ended->number : 0};
        *PUSH(journal, *journal->incidents) = it;
        if (it.number++ != 0) {
            *PUSH(journal, *journal->incidents) = it;
        }
    }
}

static void check_incidents(const char *line)
{
    open_incidents();
    size_t old = journal->incidents->count;
    incidents_note_log(journal, 0, slice_str(line));
    for (size_t i = 0; i < journal->incidents->count; i++) {
        const struct incident *it = &journal->incidents->items[i];
        if (i >= old) {
            found(line, it->to_ns == INT64_MAX ? "+" : "!", kinds[it->kind], it->number);
            was_begun[it->kind] = true;
        } else if (it->to_ns != INT64_MAX) {
            found(line, "-", kinds[it->kind], it->number);
        }
    }
    if (journal->members[0].installed != 0) {
        found(line, "", "installed", journal->members[0].installed);
    }
    if (journal->slowness.count > 0) {
        found(line, "", "slow", 0);
    }
}

static void check_config(const char *line)
{
    struct oracle_config config;
    if (log_read_config(journal, 0, log_after(slice_str(line), "\"msg\":\""), &config) == 0) {
        return;
    }
    for (size_t i = 0; i < config.voter_count; i++) {
        found(line, "", "voter", config.voters[i]);
    }
    for (size_t i = 0; i < config.learner_count; i++) {
        found(line, "", "learner", config.learners[i]);
    }
}

static void check_line(const char *version, char *text)
{
    char *line = strchr(text, '\t');
    assert_non_null(line);
    *line++ = '\0';
    begin(version);
    parse_meanings(text);
    struct buf out = {.mem = journal->mem};
    const char *structured = text_copy_slice(journal->mem, structured_log(slice_str(line), &out));
    check_incidents(structured);
    check_config(structured);
    ARRAY_EACH (m, expected) {
        if (!m->was_found) {
            fail_msg("%s was not found in: %s", m->name, line);
        }
    }
    mem_pool_free(pool);
}

static void check_file(const char *version, const char *path)
{
    char text[1024];
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    while (fgets(text, sizeof(text), file) != NULL) {
        check_line(version, text);
    }
    assert_int_equal(fclose(file), 0);
}

static void test_each_incident_is_read_from_the_lines_that_etcd_prints(void **state)
{
    (void)state;
    check_file("etcd 3.4.23", FOLDER "etcd-3.4.23.txt");
    check_file("etcd 3.5.30", FOLDER "etcd-3.5.30.txt");
    check_file("etcd 3.7.1", FOLDER "etcd-3.7.1.txt");
    for (enum incident_kind kind = INCIDENT_OPENING; kind <= INCIDENT_STOPPING; kind++) {
        if (!was_begun[kind]) {
            fail_msg("no file has a line for the incident %s", kinds[kind]);
        }
    }
}

static void test_the_default_log_of_3_4_has_the_same_meanings(void **state)
{
    (void)state;
    check_file("etcd 3.4.23", FOLDER "etcd-3.4.23-capnslog.txt");
}

#define VOTERS(ids) "\t{\"msg\":\"a switched to configuration voters=(" ids ")\"}"

static void test_the_version_decides_only_ids_that_are_valid_in_both_bases(void **state)
{
    (void)state;
#define ENDS "-sole-voter -other-sole-voter "
    check_line("etcd 3.6.14", (char[]){ENDS "voter=10 +sole-voter" VOTERS("10")});
    check_line("etcd 3.7.1", (char[]){ENDS "voter=0x10 +other-sole-voter" VOTERS("10")});
    check_line("etcd 3.6.14", (char[]){ENDS "voter=10 +sole-voter" VOTERS("a")});
    check_line("etcd 3.7.0-alpha.0",
               (char[]){ENDS "voter=12345678901234567890 +other-sole-voter" VOTERS(
                   "12345678901234567890")});
}

static void test_a_lease_id_may_be_negative(void **state)
{
    (void)state;
    check_line("etcd 3.5.30",
               (char[]){"!drops-expiry=-0x1f\t{\"msg\":\"failed to revoke lease\",\"lease-id\":"
                        "\"-00000000000001f\",\"error\":\"raft proposal dropped\"}"});
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_incident_is_read_from_the_lines_that_etcd_prints),
        cmocka_unit_test(test_the_default_log_of_3_4_has_the_same_meanings),
        cmocka_unit_test(test_the_version_decides_only_ids_that_are_valid_in_both_bases),
        cmocka_unit_test(test_a_lease_id_may_be_negative),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

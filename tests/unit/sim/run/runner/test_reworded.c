/* Scenarios may expect a message with the words that it had in the first version. */
#define _GNU_SOURCE
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "support/told.h"

#include "checkers/expect/impl.h"

/* Reads a program. Its size is returned in *size; to be freed. */
static char *read_program(const char *name, size_t *size)
{
    FILE *file = fopen(name, "rb");
    assert_non_null(file);
    assert_int_equal(fseek(file, 0, SEEK_END), 0);
    *size = (size_t)ftell(file);
    rewind(file);
    char *bytes = malloc(*size);
    assert_non_null(bytes);
    assert_int_equal(fread(bytes, 1, *size, file), *size);
    assert_int_equal(fclose(file), 0);
    return bytes;
}

static void test_todays_texts_are_those_of_the_programs(void **state)
{
    size_t server_size;
    size_t client_size;
    (void)state;
    char *server = read_program(QUORATED_BIN, &server_size);
    char *client = read_program(QUORATECTL_BIN, &client_size);
    for (const struct rewording *r = rewordings; r->before != NULL; r++) {
        size_t len = strlen(r->today);
        if (memmem(server, server_size, r->today, len) == NULL &&
            memmem(client, client_size, r->today, len) == NULL) {
            fail_msg("no program has the text \"%s\": it was reworded again", r->today);
        }
    }
    free(server);
    free(client);
}

static void test_an_old_text_matches_only_the_same_message(void **state)
{
    const char *corrupt = "{\"level\":\"warn\",\"msg\":\"records of the log are corrupt\"}\n";
    (void)state;
    assert_true(has_expected_text(corrupt, "records of the log are corrupt"));
    assert_true(has_expected_text(corrupt, "records of the log have rotted"));
    assert_true(has_expected_text(corrupt, "have rotted"));
    assert_false(has_expected_text(corrupt, "entries of the log have rotted"));
    assert_false(has_expected_text(corrupt, "the last boot number has rotted"));
    assert_false(has_expected_text("", "have rotted"));
}

/* Plays a scenario in which the log of n1 cannot be written, and n1 is expected to log `words`. */
static void play(const char *words, const char *verdict)
{
    struct fixture f;
    char text[512];
    int len = snprintf(text, sizeof(text),
                       "version: 2\nscenario: t\nmembers: [n1, n2, n3]\nleader: n1\nuntil: 6s\n"
                       "probe: {put: 100ms}\ntimeline:\n"
                       "  - {at: 1s, disk: {member: n1, fail: {op: sync, count: 1}}}\n"
                       "  - {exit: n1, within: 2s, expect: {exit: 1, log: [%s]}}\n",
                       words);
    assert_in_range(len, 1, sizeof(text) - 1);
    setup(&f, text, false);
    go(&f);
    assert_told(&f, verdict);
    teardown(&f);
}

static void test_a_scenario_with_old_texts_passes(void **state)
{
    (void)state;
    play("stopping before anything is promised", "verdict: pass");
    play("stopping before anything is promoted", "verdict: unmet");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_todays_texts_are_those_of_the_programs),
        cmocka_unit_test(test_an_old_text_matches_only_the_same_message),
        cmocka_unit_test(test_a_scenario_with_old_texts_passes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

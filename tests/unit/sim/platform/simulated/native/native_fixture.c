#include "native_fixture.h"

#include <stdlib.h>

#include "base/fmt.h"
#include "base/text.h"

int64_t short_stuck_ns(void)
{
    const char *seconds = getenv("QUORATE_TEST_STUCK_SECONDS");
    return seconds != NULL ? strtol(seconds, NULL, 10) * SEC_NS / 100 : 100 * MS_NS;
}

void fixture_init(struct fixture *f, struct setup setup)
{
    const struct world_options options = world_options_default(setup.seed);
    char why[256] = "";
    f->pool = mem_pool_new(UINT64_MAX, -1);
    f->is_application = setup.is_application;
    f->program =
        setup.is_application
            ? native_applications_open(mem_pool_mem(f->pool), &setup.options, why, sizeof(why))
            : native_program_open(mem_pool_mem(f->pool), setup.path != NULL ? setup.path : GUEST,
                                  &setup.options, why, sizeof(why));
    assert_string_equal(why, "");
    f->world = world_new(&options);
    assert_int_equal(host_new(f->world, "one", "10.0.0.1", &f->hosts[0]), 0);
    assert_int_equal(host_new(f->world, "two", "10.0.0.2", &f->hosts[1]), 0);
}

void fixture_fini(struct fixture *f)
{
    world_free(f->world);
    native_program_free(f->program);
    mem_pool_free(f->pool);
}

static struct node *start_application(struct fixture *f, struct host *host, const char *line)
{
    const char *args[] = {"sh", "-c", line, GUEST}; /* the last shows the file, wherever it is */
    const struct env_var guest = {"GUEST", GUEST};
    const struct node_start start = {.args = args, .arg_count = 4, .vars = &guest, .var_count = 1};
    struct node *node = node_new(host, line);
    assert_int_equal(native_start(node, f->program, &start), 0);
    return node;
}

struct node *start_guest(struct fixture *f, struct host *host, const char *command)
{
    if (f->is_application) {
        return start_application(f, host, command);
    }
    const char *args[8] = {"guest"};
    struct node_start start = {.args = args, .arg_count = 1, .input = slice_str("some input")};
    for (struct slice rest = slice_str(command); rest.len > 0;) {
        struct slice word = slice_cut(&rest, ' ');
        args[start.arg_count++] = text_copy_slice(mem_pool_mem(f->pool), word);
    }
    struct node *node = node_new(host, command);
    assert_int_equal(native_start(node, f->program, &start), 0);
    return node;
}

void run_for(struct fixture *f, int64_t ns)
{
    world_run(f->world, world_engine(f->world)->now_ns + ns, UINT64_MAX);
}

static void copy_output(const struct node *node, char *text, size_t size)
{
    struct slice out = node_output(node, ENV_STDOUT);
    fmt(text, size, "%.*s", (int)out.len, out.len > 0 ? (const char *)out.ptr : "");
}

void assert_printed(const struct node *node, const char *text)
{
    char printed[2048];
    copy_output(node, printed, sizeof(printed));
    assert_string_equal(node_fault_text(node), "");
    assert_string_equal(printed, text);
}

struct outcome run_alone(struct setup setup, const char *command)
{
    struct fixture f;
    fixture_init(&f, setup);
    struct node *node = start_guest(&f, f.hosts[0], command);
    run_for(&f, 1000 * SEC_NS);
    assert_int_not_equal(node_state(node), NODE_RUNNING);
    struct outcome outcome = {.exit_code = node_exit_code(node),
                              .fault = node_fault(node),
                              .hash = world_engine(f.world)->hash};
    fmt(outcome.fault_text, sizeof(outcome.fault_text), "%s", node_fault_text(node));
    copy_output(node, outcome.output, sizeof(outcome.output));
    fixture_fini(&f);
    return outcome;
}

void assert_line_prints(const char *line, const char *text)
{
    struct outcome outcome = run_alone((struct setup){.seed = 1, .is_application = true}, line);
    assert_string_equal(outcome.fault_text, "");
    assert_string_equal(outcome.output, text);
    assert_int_equal(outcome.exit_code, 0);
}

void assert_passes(const char *command)
{
    struct outcome outcome = run_alone((struct setup){.seed = 1}, command);
    assert_string_equal(outcome.fault_text, "");
    assert_string_equal(outcome.output, "");
    assert_int_equal(outcome.exit_code, 0);
}

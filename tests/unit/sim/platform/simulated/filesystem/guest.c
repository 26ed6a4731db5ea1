#include "guest.h"

#include "base/text.h"

struct guest guest_new(const char *path, uint64_t seed)
{
    const struct world_options options = world_options_default(seed);
    struct guest guest = {.world = world_new(&options)};
    char why[256] = "";
    assert_int_equal(host_new(guest.world, "host", "10.0.0.1", &guest.host), 0);
    guest.disk = host_disk(guest.host);
    guest.node = node_new(guest.host, "guest");
    guest.program = native_program_open(world_mem(guest.world), path, &(struct native_options){0},
                                        why, sizeof(why));
    assert_string_equal(why, "");
    buf_init(&guest.output, world_mem(guest.world));
    return guest;
}

void guest_free(struct guest *guest)
{
    world_forget(guest->world);
    native_program_free(guest->program);
    world_free(guest->world);
}

void guest_start(struct guest *guest, const char *steps)
{
    const char *args[64] = {"guest"};
    size_t count = 1;
    for (struct slice rest = slice_str(steps); rest.len > 0; rest = slice_from(rest, 1)) {
        struct slice step = slice_cut(&rest, ',');
        args[count++] = text_copy_slice(world_mem(guest->world), step);
    }
    const struct node_start start = {.args = args, .arg_count = count};
    assert_int_equal(native_start(guest->node, guest->program, &start), 0);
}

const char *guest_wait(struct guest *guest, int64_t ns)
{
    (void)world_run(guest->world, world_engine(guest->world)->now_ns + ns, UINT64_MAX);
    buf_clear(&guest->output);
    buf_add_slice(&guest->output, node_output(guest->node, ENV_STDOUT));
    return buf_cstr(&guest->output);
}

const char *guest_run(struct guest *guest, const char *steps)
{
    guest_start(guest, steps);
    const char *output = "";
    for (int i = 0; i < 60 && node_state(guest->node) == NODE_RUNNING; i++) {
        output = guest_wait(guest, SEC_NS); /* changes must not become durable with age */
    }
    assert_string_equal(node_fault_text(guest->node), "");
    assert_int_equal(node_state(guest->node), NODE_EXITED);
    assert_int_equal(node_exit_code(guest->node), 0);
    return output;
}

void guest_power_cycle(struct guest *guest)
{
    host_power_off(guest->host);
    host_power_on(guest->host);
}

uint32_t guest_fault(struct guest *guest, struct disk_fault fault)
{
    fault.count = fault.count == 0 ? DISK_FOR_EVER : fault.count;
    uint32_t number = disk_fault_add(guest->disk, &fault);
    assert_int_not_equal(number, 0);
    return number;
}

int guest_setup(void **state)
{
    static struct guest guest;
    guest = guest_new(GUEST_STEPS, 1);
    *state = &guest;
    return 0;
}

int guest_teardown(void **state)
{
    guest_free(*state);
    return 0;
}

/* dump_unit UNIT [DROP_IN...]: prints what sim/systemd reads from these files, as KEY, a tab, and a
 * value. The words of a command have tabs between them, too. */
#include <stdio.h>
#include <stdlib.h>

#include "base/each.h"
#include "systemd/unit.h"

static struct slice content_of(struct mem *mem, const char *path)
{
    struct buf text = {.mem = mem};
    FILE *file = fopen(path, "rb");
    if (file == NULL) {
        perror(path);
        exit(1);
    }
    for (int c = fgetc(file); c != EOF; c = fgetc(file)) {
        buf_add_u8(&text, (uint8_t)c);
    }
    (void)fclose(file);
    return buf_slice(&text);
}

static void print_commands(const struct systemd_unit *unit)
{
    static const char *const keys[SYSTEMD_PHASES] = {
        "ExecStartPre", "ExecStart",  "ExecStartPost", "ExecStop",
        "ExecStopPost", "ExecReload", "ExecCondition"};
    for (size_t phase = 0; phase < SYSTEMD_PHASES; phase++) {
        ARRAY_EACH (command, unit->commands[phase]) {
            printf("%s", keys[phase]);
            ARRAY_EACH (arg, command->args) {
                printf("\t%s", arg->text);
            }
            printf("\n");
        }
    }
}

int main(int argc, char **argv)
{
    static const char *const kinds[] = {[SYSTEMD_IGNORED] = "ignored",
                                        [SYSTEMD_UNKNOWN_KEY] = "unknown",
                                        [SYSTEMD_UNRESOLVED] = "unresolved",
                                        [SYSTEMD_FATAL] = "fatal"};
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
    struct systemd_unit unit = {.mem = mem_pool_mem(pool), .name = argv[1]};
    for (int i = 1; i < argc; i++) {
        systemd_unit_add(&unit, &(struct systemd_file){.start = {argv[i], 1},
                                                       .text = content_of(unit.mem, argv[i]),
                                                       .is_drop_in = i > 1});
    }
    systemd_unit_finish(&unit);
    ARRAY_EACH (problem, unit.problems) {
        printf("%s\t%s:%zu\n", kinds[problem->kind], problem->place.path, problem->place.line);
    }
    ARRAY_EACH (variable, unit.variables) {
        printf("Environment\t%s=%s\n", variable->name, variable->value);
    }
    ARRAY_EACH (file, unit.variable_files) {
        printf("EnvironmentFile\t%s\n", file->text);
    }
    ARRAY_EACH (word, unit.unset) {
        printf("UnsetEnvironment\t%s\n", word->text);
    }
    ARRAY_EACH (setting, unit.settings) {
        printf("%s=\t%s\n", setting->key, setting->value);
    }
    print_commands(&unit);
    mem_pool_free(pool);
    return 0;
}

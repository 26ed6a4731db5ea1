#include "ctl/line.h"

#include "private.h"
#include "text.h"

static bool is_endless(const struct command *command, const struct flags *flags)
{
    return command->run == command_watch || command->run == command_elect ||
           command->run == command_make_mirror ||
           (command->run == command_lock && flags->arg_count == 1) ||
           (command->run == command_lease_keep_alive && !flag_bool(flags, F_ONCE));
}

static int64_t shortest_timeout_ns(const struct flags *flags)
{
    int64_t request_ns = flag_number(flags, F_COMMAND_TIMEOUT);
    int64_t login_ns = flags->values[F_USER].given ? flag_number(flags, F_DIAL_TIMEOUT) : 0;
    return login_ns > 0 && login_ns < request_ns ? login_ns : request_ns;
}

static int needed_minor(const struct command *command, const struct flags *flags)
{
    int minor = MINOR_OLDEST;
    for (int flag = F_LOCAL_FIRST; flag < F_COUNT; flag++) {
        while (minor < MINOR_NEWEST && flags->values[flag].given &&
               (command_flags(command, minor) & F_BIT(flag)) == 0) {
            minor++;
        }
    }
    return minor;
}

static bool is_true(const char *value, struct mem *mem)
{
    struct buf error = {.mem = mem};
    int64_t truth = 0;
    const bool is_boolean = text_bool(value, &truth, &error) == 0;
    buf_fini(&error);
    return is_boolean && truth != 0;
}

/* An unknown flag takes the next word as its value, unless that begins with a dash. */
static struct ctl_flag flag_at(const char *const *words, size_t count, size_t i, uint64_t local,
                               struct mem *mem)
{
    const char *next = i + 1 < count ? words[i + 1] : NULL;
    const struct flag_word split = flags_split(words[i], next, local | GLOBAL_BIT);
    struct ctl_flag flag = {.name = split.flag < F_COUNT ? slice_str(flag_specs[split.flag].name)
                                                         : split.name,
                            .value = split.value != NULL ? split.value : "",
                            .is_short = words[i][1] != '-',
                            .word = i,
                            .value_word = i};
    const bool may_take_next = split.value == NULL && !split.is_help;
    if (next != NULL && (split.takes_next || (may_take_next && next[0] != '-'))) {
        flag.value = next;
        flag.value_word++;
    }
    flag.is_on = is_true(flag.value, mem);
    return flag;
}

/* Finds the flags and the first argument. `named` has the positions of the command's names. */
static void read_words(struct ctl_line *line, const char *const *words, size_t count,
                       uint64_t named, uint64_t local, struct mem *mem)
{
    bool separated = false;
    for (size_t i = 0; i < count; i++) {
        if (i < 64 && (named & (UINT64_C(1) << i)) != 0) {
            continue;
        }
        if (separated || words[i][0] != '-' || words[i][1] == '\0') {
            /* An unknown command is not in `named`, but line->name points to its word. */
            const bool is_first = line->argument == NULL && words[i] != line->name;
            line->argument = is_first ? words[i] : line->argument;
        } else if (strcmp(words[i], "--") == 0) {
            separated = true;
        } else {
            const struct ctl_flag flag = flag_at(words, count, i, local, mem);
            line->flags = mem_resize(mem, line->flags, (line->flag_count + 1) * sizeof(flag));
            line->flags[line->flag_count++] = flag;
            i = flag.value_word;
        }
    }
}

int ctl_line_read(const char *const *words, size_t count, struct ctl_line *line, struct buf *error)
{
    uint64_t named = 0;
    const char *unknown = NULL;
    struct flags flags;
    *line = (struct ctl_line){.name = "", .subcommand = ""};
    const struct command *command = ctl_find_command(words, count, &named, &unknown);
    if (unknown != NULL && strcmp(unknown, "help") == 0) {
        return 0;
    }
    const uint64_t local = command_flags(command, MINOR_NEWEST);
    flags_init(&flags, error->mem);
    int err = flags_parse(&flags, words, count, named, local);
    const bool does_work = command != NULL && command->run != NULL && !flags.help;
    if (command != NULL && command->run == NULL && flags.arg_count > 0) {
        buf_printf(error, "unknown command \"%s %s\"", command->name, flags.args[0]);
        err = ERR_USAGE;
    } else if (unknown != NULL) {
        buf_printf(error, "unknown command \"%s\"", unknown);
        line->name = unknown;
        err = ERR_USAGE;
    } else if (err != 0) {
        buf_add_slice(error, buf_slice(&flags.error));
    } else if (does_work) {
        line->minor = needed_minor(command, &flags);
        line->endless = is_endless(command, &flags);
        line->timeout_ns = shortest_timeout_ns(&flags);
    }
    read_words(line, words, count, named, local, error->mem);
    line->is_refused = err != 0;
    if (command != NULL && (does_work || line->is_refused)) {
        line->name = command->group != NULL ? command->group : command->name;
        line->subcommand = command->group != NULL ? command->name : "";
    }
    flags_fini(&flags);
    return err;
}

void ctl_line_fini(struct ctl_line *line, struct mem *mem)
{
    mem_free(mem, line->flags);
}

bool ctl_line_is(const struct ctl_line *line, const char *name, const char *subcommand)
{
    return strcmp(line->name, name) == 0 &&
           (subcommand == NULL || strcmp(line->subcommand, subcommand) == 0);
}

const struct ctl_flag *ctl_line_flag(const struct ctl_line *line, const char *name)
{
    for (size_t i = line->flag_count; i-- > 0;) {
        if (slice_eq_str(line->flags[i].name, name)) {
            return &line->flags[i];
        }
    }
    return NULL;
}

const char *ctl_line_value(const struct ctl_line *line, const char *name)
{
    const struct ctl_flag *flag = ctl_line_flag(line, name);
    return flag != NULL ? flag->value : "";
}

bool ctl_line_is_on(const struct ctl_line *line, const char *name)
{
    const struct ctl_flag *flag = ctl_line_flag(line, name);
    return flag != NULL && flag->is_on;
}

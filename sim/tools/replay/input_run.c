#include "replay/input_run.h"

#include <string.h>

#include "base/text.h"
#include "inputs/installed.h"
#include "inputs/platform_choice.h"
#include "manifest/pod_fit.h"
#include "messages/user_files.h"
#include "outfile/outfile.h"
#include "scenario/name.h"

/* A seed does not repeat a run on real processes, so its recording takes the scenario's place. */
static int take_recording(struct input_run *subject, struct mem *mem, struct messages *messages)
{
    const struct resultdb_run *run = &subject->kept.run;
    struct slice text = resultdb_read_artifact(subject->db, run, "recording", mem);
    struct buf mistakes = {.mem = mem};
    size_t wrong = 0;
    saved_run_close(&subject->kept);
    subject->stored = true;
    int err = scenario_parse(text, "recording", &subject->kept.s, &mistakes, &wrong);
    messages_show(messages, &mistakes);
    return err;
}

static int open_kept(struct input_run *subject, const char *id, struct mem *mem, const char *build,
                     struct messages *messages)
{
    if (subject->seed_text != NULL || subject->case_name != NULL) {
        messages_error(messages, "the run in --db has its own seed and case");
        return ERR_USAGE;
    }
    int err = saved_run_open(subject->db, id, mem, &subject->kept, build, messages);
    subject->seed = err == 0 ? subject->kept.run.seed : 0;
    return err == 0 && saved_run_is_real(&subject->kept) ? take_recording(subject, mem, messages)
                                                         : err;
}

bool input_run_is_case(const struct scenario *s, const char *name)
{
    return strcmp(s->name, name) == 0 ||
           (s->case_name != NULL && scenario_case_has_name(s->case_name, name));
}

void input_run_refuse_case(const struct scenario *first, const char *path, const char *name,
                           struct messages *messages)
{
    messages_error(messages, "%s has no case \"%s\"; %s", path, name,
                   first->case_name != NULL ? "its cases are:" : "leave out --case");
    for (const struct scenario *s = first; s != NULL && s->case_name != NULL; s = s->next) {
        messages_add(messages, "  %s\n", s->name);
    }
}

static int choose_case(struct input_run *subject, struct messages *messages)
{
    struct scenario *found = subject->s;
    const char *name = subject->case_name;
    while (found != NULL && name != NULL && !input_run_is_case(found, name)) {
        found = found->next;
    }
    if (found == NULL) {
        input_run_refuse_case(subject->s, subject->s->path, name, messages);
        return ERR_USAGE;
    }
    if (name == NULL && found->next != NULL) {
        messages_warn(messages, "only the first case, \"%s\", is used; --case chooses another",
                      found->case_name);
    }
    subject->s = scenario_take(subject->s, slice_str(found->name));
    return 0;
}

static int open_file(struct input_run *subject, const char *word, struct mem *mem,
                     struct messages *messages)
{
    struct buf path;
    struct buf text;
    struct buf mistakes;
    size_t wrong = 0;
    buf_init(&path, mem);
    buf_init(&text, mem);
    buf_init(&mistakes, mem);
    int err = installed_find_file(word, &path, messages);
    if (err == 0) {
        err = user_file_read(buf_cstr(&path), SCENARIO_BYTES_MAX, &text, messages);
    }
    if (err != 0) {
        return err;
    }
    err = scenario_parse_input(buf_slice(&text), buf_cstr(&path), &subject->s, &mistakes, &wrong);
    if (err != 0) {
        messages_add(messages, "%s%zu error%s; nothing was run\n", buf_cstr(&mistakes), wrong,
                     text_plural(wrong));
        return err;
    }
    subject->seed = subject->s->from.given ? subject->s->from.seed : 1;
    return choose_case(subject, messages);
}

static int open_scenario(struct input_run *subject, const char *word, struct mem *mem,
                         const char *build, struct messages *messages)
{
    if (subject->db != NULL) {
        return open_kept(subject, word, mem, build, messages);
    }
    if (word == NULL) {
        messages_error(messages, "give a scenario, or a results file with --db");
        return ERR_USAGE;
    }
    int err = open_file(subject, word, mem, messages);
    if (err == 0 && subject->seed_text != NULL &&
        slice_to_u64(slice_str(subject->seed_text), &subject->seed) != 0) {
        messages_error(messages, "--seed must be a number, not \"%s\"", subject->seed_text);
        return ERR_USAGE;
    }
    return err;
}

static void protect_binaries(const struct target *target)
{
    outfile_protect(target->path);
    for (size_t i = 0; i < target->program_count; i++) {
        outfile_protect(target->programs[i].path);
    }
}

int input_run_open(struct input_run *subject, const char *word, struct mem *mem, const char *build,
                   struct messages *output, struct messages *messages)
{
    int err = open_scenario(subject, word, mem, build, messages);
    if (err == 0 && subject->db == NULL) {
        err = platforms_follow_scenario(&subject->platforms, subject->s, mem, messages);
    }
    if (err == 0) {
        err = subject->db != NULL
                  ? saved_run_choose_platform(&subject->kept, &subject->platforms, mem, messages)
                  : platforms_open(&subject->platforms, 1, mem, messages);
    }
    if (subject->db != NULL) {
        subject->s = subject->kept.s; /* only now, because choosing the platform may replace it */
    }
    if (err == 0 && (subject->db == NULL || subject->stored)) {
        struct buf mistakes = {.mem = mem};
        err =
            pod_fit(&subject->platforms.given.apps.member, &subject->s, &mistakes) ? 0 : ERR_USAGE;
        messages_show(messages, &mistakes);
    }
    if (err == 0 && subject->db != NULL && !subject->stored &&
        (subject->kept.target != NULL || subject->kept.has_other_files)) {
        saved_run_tell_libraries(&subject->kept, output);
    }
    if (err == 0) {
        app_options_warn(&subject->platforms.given.apps,
                         app_options_used(&subject->platforms.given.apps, subject->s), messages);
    }
    if (err == 0 && subject->platforms.targets[0] != NULL) {
        protect_binaries(subject->platforms.targets[0]);
    }
    if (err == 0) {
        added_flags_find(&subject->added_flags, subject->platforms.targets[0], subject->s,
                         &subject->platforms.given.apps);
    }
    outfile_protect(subject->db);
    return err == 0 && !platforms_accept(&subject->platforms, subject->s, mem, messages) ? ERR_USAGE
                                                                                         : err;
}

struct run_options input_run_options(const struct input_run *subject)
{
    struct run_options options = subject->db != NULL ? saved_run_options(&subject->kept)
                                                     : run_options_default(subject->seed);
    options.target = subject->platforms.targets[0];
    options.apps = subject->platforms.given.apps;
    return options;
}

void input_run_close(struct input_run *subject)
{
    scenario_free(subject->s);
    subject->s = NULL;
}

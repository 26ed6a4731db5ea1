#include "chart_inputs.h"

#include "base/macros.h"
#include "base/text.h"
#include "manifest/chart.h"
#include "messages/user_files.h"
#include "target/flag_trials.h"

#define COLUMNS 98

const char *chart_inputs_pod_option(const struct pod_commands *given)
{
    if (given->render != NULL) {
        return "--render";
    }
    return given->manifests.count > 0 ? "--manifest" : "--start-command";
}

static const char *first_dependent_option(const struct pod_commands *given)
{
    if (given->container != NULL) {
        return "--container";
    }
    return given->namespace_name != NULL ? "--namespace" : "--leave-out";
}

bool chart_inputs_check(struct app_commands *apps, struct messages *messages)
{
    const struct pod_commands *given = &apps->member;
    const char *problem = NULL;
    const char *culprit = chart_inputs_pod_option(given);
    if (given->upgrade_from != NULL && !pods_have_chart(given)) {
        problem = "--upgrade-from needs the new release: --render COMMAND or --manifest FILE";
        culprit = "--upgrade-from";
    } else if (given->generated != NULL && !pods_are_rendered(given)) {
        problem = "--generated needs --render COMMAND";
        culprit = "--generated";
    } else if (given->replicas != 0 && !members_are_pods(given)) {
        problem = "--replicas needs --render, --manifest or --start-command";
        culprit = "--replicas";
    } else if (!pods_have_chart(given)) {
        if (given->container == NULL && given->namespace_name == NULL &&
            given->left_out.count == 0) {
            return true;
        }
        problem =
            "--container, --namespace and --leave-out need --manifest FILE or --render COMMAND";
        culprit = first_dependent_option(given);
    } else if (given->start != NULL || given->pre_stop != NULL || given->volumes.count > 0 ||
               given->restart != POLICY_ALWAYS || given->grace_ns != 0) {
        problem = "with --manifest or --render, the manifest describes the pods;\n  leave out "
                  "--start-command, --pre-stop, --volume, --restart and --grace";
    }
    for (size_t i = 0; i < apps->image_count && apps->beside == NULL && problem == NULL; i++) {
        if (apps->images[i].name.len > 0) {
            continue;
        }
        if (app_commands_image(apps, slice_str(POD_IMAGE_NAME)) != NULL) {
            problem = "--image is given twice for etcd's container; another takes CONTAINER=DIR";
        }
        apps->images[i].name = slice_str(POD_IMAGE_NAME);
    }
    if (problem != NULL) {
        messages_error(messages, "%s", problem);
        messages_blame(messages, culprit, 0);
    }
    return problem == NULL;
}

/* The lines are wrapped with the program's name, also for messages that have another prefix. */
static void show(const char *kind, const char *text, struct messages *messages)
{
    static const char program[] = "quorate: ";
    struct buf line = {.mem = messages->text.mem};
    struct buf lines = {.mem = line.mem};
    buf_printf(&line, "%s%s%s", program, kind, text);
    text_wrap(&lines, buf_cstr(&line), 2, COLUMNS);
    const bool has_name = slice_starts_with(buf_slice(&lines), program);
    buf_clear(&line);
    buf_add_str(&line, has_name ? messages->prefix : "");
    buf_add_slice(&line, slice_from(buf_slice(&lines), has_name ? strlen(program) : 0));
    messages_show(messages, &line);
    buf_fini(&lines);
    buf_fini(&line);
}

static void warn(const char *text, void *listener)
{
    show("warning: ", text, listener);
}

int chart_inputs_open(struct platforms *platforms, struct mem *mem, struct messages *messages)
{
    struct pod_commands *given = &platforms->given.apps.member;
    if (!pods_have_chart(given) || given->chart != NULL) {
        return 0;
    }
    struct chart_options options = {.apps = platforms->given.apps,
                                    .target = platforms->targets[0],
                                    .generated = platforms->generated,
                                    .has_flag = flag_is_defined,
                                    .warn = platforms->is_quiet ? NULL : warn,
                                    .listener = messages};
    size_t bytes = 0;
    for (size_t i = 0; i < given->manifests.count; i++) {
        struct buf text = {.mem = mem};
        if (user_file_read_text(given->manifests.items[i], MANIFEST_BYTES_MAX - bytes, &text,
                                messages) != 0) {
            messages_blame(messages, "--manifest", i);
            return ERR_USAGE;
        }
        bytes = MIN(bytes + text.len, (size_t)MANIFEST_BYTES_MAX);
        *ARRAY_PUSH(mem, options.files) =
            (struct manifest_source){given->manifests.items[i], buf_slice(&text)};
    }
    struct chart_error error;
    given->chart = chart_open(&options, mem, &error);
    if (given->chart == NULL) {
        show("", error.text, messages);
        messages_blame(messages, error.option, error.index);
        return ERR_USAGE;
    }
    given->generated = chart_generated_id(given->chart);
    return 0;
}

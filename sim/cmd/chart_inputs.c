#include "chart_inputs.h"

#include "base/macros.h"
#include "base/text.h"
#include "cmd.h"
#include "manifest/chart.h"
#include "target/flag_trials.h"

#define COLUMNS 98

bool chart_inputs_check(struct app_commands *apps)
{
    const struct pod_commands *given = &apps->member;
    const char *problem = NULL;
    if (given->generated != NULL && given->render == NULL) {
        problem = "--generated needs --render COMMAND";
    } else if (!pods_have_chart(given)) {
        if (given->container == NULL && given->namespace_name == NULL &&
            given->left_out.count == 0) {
            return true;
        }
        problem =
            "--container, --namespace and --leave-out need --manifest FILE or --render COMMAND";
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
        cmd_say(stderr, "quorate: %s\n", problem);
    }
    return problem == NULL;
}

static void show(const char *title, const char *text, struct mem *mem)
{
    struct buf lines = {.mem = mem};
    const char *line = text_printf(mem, "%s: %s", title, text);
    text_wrap(&lines, line, 2, COLUMNS);
    cmd_show(stderr, &lines);
}

static void warn(const char *text, struct mem *mem)
{
    show("quorate: warning", text, mem);
}

int chart_inputs_open(struct platforms *platforms, struct mem *mem)
{
    struct pod_commands *given = &platforms->given.apps.member;
    if (!pods_have_chart(given) || given->chart != NULL) {
        return 0;
    }
    struct chart_options options = {.apps = platforms->given.apps,
                                    .target = platforms->targets[0],
                                    .generated = platforms->generated,
                                    .has_flag = flag_is_defined,
                                    .warn = platforms->is_quiet ? NULL : warn};
    size_t bytes = 0;
    for (size_t i = 0; i < given->manifests.count; i++) {
        struct buf text = {.mem = mem};
        if (cmd_read_text(given->manifests.items[i], MANIFEST_BYTES_MAX - bytes, &text) != 0) {
            return ERR_USAGE;
        }
        bytes = MIN(bytes + text.len, (size_t)MANIFEST_BYTES_MAX);
        *ARRAY_PUSH(mem, options.files) =
            (struct manifest_source){given->manifests.items[i], buf_slice(&text)};
    }
    const char *why = NULL;
    given->chart = chart_open(&options, mem, &why);
    if (given->chart == NULL) {
        show("quorate", why, mem);
        return ERR_USAGE;
    }
    given->generated = chart_generated_id(given->chart);
    return 0;
}

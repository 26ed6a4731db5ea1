#include "upgrade.h"

#include "base/json.h"
#include "base/text.h"
#include "journal/journal.h"
#include "journal/member_sets.h"
#include "journal/pods.h"

static const char *names(const struct journal *journal, uint64_t pods)
{
    struct buf text = {.mem = journal->mem};
    EACH_MEMBER (i, pods) {
        buf_printf(&text, "%s%s", text_comma(text.len), journal->members[i].spec->name);
    }
    return pods != 0 ? buf_cstr(&text) : "no pod";
}

static void add_rollout(const struct journal *journal, struct buf *out)
{
    const struct pod_upgrade *u = &journal->pods->upgrade;
    const uint64_t rolled = u->replaced & ~u->restarted;
    buf_add_str(out, "upgrade\t");
    if (!u->changes_objects) {
        buf_add_str(out, "changes nothing that the pods use, so no rollout was tested\n");
        return;
    }
    if (u->changes_template) {
        buf_printf(out, "changes the pod template; the controller has replaced %s",
                   names(journal, rolled));
    } else {
        buf_add_str(out, "leaves the pod template as it is, so it replaces no pod, and no rollout "
                         "was tested");
    }
    if ((u->replaced & u->restarted) != 0) {
        buf_printf(out, "; the test has then restarted %s",
                   names(journal, u->replaced & u->restarted));
    }
    buf_add_str(out, u->finished_ns == NEVER_NS ? "; it has not finished\n" : "\n");
    if (u->outdated != 0 && u->finished_ns != NEVER_NS) {
        buf_printf(out, "\tthe new template was not tested on %s, below the `partition`\n",
                   names(journal, u->outdated));
    }
}

void upgrade_write_lines(const struct journal *journal, struct buf *out)
{
    const struct pod_upgrade *u = &journal->pods->upgrade;
    if (!u->is_applied) {
        return;
    }
    add_rollout(journal, out);
    if (u->image_before != NULL) {
        buf_add_str(out,
                    "\tthe change of the image was not tested, because the same etcd ran for ");
        text_printable(out, slice_str(u->image_before));
        buf_add_str(out, " and ");
        text_printable(out, slice_str(u->image_after));
        buf_add_u8(out, '\n');
    }
}

static void add_pods(const struct journal *journal, const char *key, uint64_t pods, struct json *j)
{
    json_key_array(j, key);
    EACH_MEMBER (i, pods) {
        json_cstr(j, journal->members[i].spec->name);
    }
    json_array_end(j);
}

void upgrade_json(const struct journal *journal, struct json *j)
{
    const struct pod_upgrade *u = &journal->pods->upgrade;
    if (!u->is_applied) {
        return;
    }
    json_key(j, "upgrade");
    json_object(j);
    json_key_bool(j, "changes_objects", u->changes_objects);
    json_key_bool(j, "changes_template", u->changes_template);
    json_key_bool(j, "finished", u->finished_ns != NEVER_NS);
    add_pods(journal, "rolled_out", u->changes_template ? u->replaced & ~u->restarted : 0, j);
    add_pods(journal, "restarted", u->replaced & u->restarted, j);
    add_pods(journal, "outdated", u->outdated, j);
    json_key_array(j, "untested_images");
    if (u->image_before != NULL) {
        json_cstr(j, u->image_before);
        json_cstr(j, u->image_after);
    }
    json_array_end(j);
    json_object_end(j);
}

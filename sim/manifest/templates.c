/* Follows the templates of the objects that the pods use to `.Release.Revision` and `lookup`. */
#include "templates.h"

#include "base/text.h"

struct walk {
    struct reading *r;
    struct templates *all;
    ARRAY(struct template_part *) reached;
    const char *unread; /* a template that may count, and that was not read; NULL: none */
};

static void reach(struct walk *w, struct template_part *part)
{
    if (!part->is_reached) {
        part->is_reached = true;
        *ARRAY_PUSH(w->r->mem, w->reached) = part;
    }
}

/* A name that begins with a slash is the end of a file's name. Returns false if none has it. */
static bool reach_name(struct walk *w, const char *name)
{
    bool is_found = false;
    ARRAY_EACH (part, w->all->parts) {
        if (*name == '/' ? text_ends_with((*part)->name, name) : strcmp((*part)->name, name) == 0) {
            is_found = true;
            reach(w, *part);
        }
    }
    return is_found;
}

static void reach_source(struct walk *w, const struct object *o)
{
    if (o->template_name == NULL) {
        /* A filter may have removed Helm's comments, so each template may be the source. */
        bool has_templates = false;
        ARRAY_EACH (part, w->all->parts) {
            if (!(*part)->is_definition && *(*part)->name != '\0' &&
                !text_ends_with((*part)->name, "/NOTES.txt")) {
                has_templates = true;
                reach(w, *part);
            }
        }
        w->unread = has_templates ? w->unread : "the chart's templates";
    } else if (!reach_name(w, o->template_name)) {
        /* A subchart can have an alias. */
        const char *end = strstr(o->template_name, "/templates/");
        w->unread = o->template_name;
        if (end != NULL && strstr(o->template_name, "/charts/") != NULL) {
            (void)reach_name(w, end);
        }
    }
}

static void follow(struct walk *w, size_t first)
{
    for (size_t i = first; i < w->reached.count; i++) {
        const struct template_part *part = w->reached.items[i];
        for (size_t k = 0; k < part->included.count; k++) {
            if (!reach_name(w, part->included.items[k])) {
                w->unread = text_printf(w->r->mem, "the template %s", part->included.items[k]);
            }
        }
    }
}

static void report(struct reading *r, const struct template_part *part, int line, bool is_revision)
{
    const char *name = is_revision ? "Revision" : "lookup";
    if (line != 0 && !reading_leaves_out(r, "Template", name)) {
        reading_omit(r, NULL, MANIFEST_ON_UPGRADE,
                     "%s:%d: `helm template` renders %s also for an upgrade; to test with that, "
                     "pass --leave-out Template/%s",
                     part->path, line,
                     is_revision ? "`.Release.Revision` as 1" : "`lookup` as empty", name);
    }
}

/* The omission of a generated value already asks whether a `lookup` keeps it. */
static void check_sources(struct walk *w, struct text_list generating, bool are_generating)
{
    const size_t first = w->reached.count;
    ARRAY_EACH (o, w->r->objects) {
        if (o->is_used && strcmp(o->source, RENDER_SOURCE) == 0 && !hook_is_only_installed(o) &&
            (o->template_name != NULL && text_is_among(o->template_name, generating.items,
                                                       generating.count)) == are_generating) {
            reach_source(w, o);
        }
    }
    follow(w, first);
    for (size_t i = first; i < w->reached.count; i++) {
        const struct template_part *part = w->reached.items[i];
        report(w->r, part, part->revision_line, true);
        report(w->r, part, part->lookup_line, false);
        report(w->r, part, are_generating ? 0 : part->data_lookup_line, false);
    }
}

static bool has_output(const struct reading *r, const char *name)
{
    ARRAY_EACH (o, r->objects) {
        if (o->template_name != NULL && strcmp(o->template_name, name) == 0) {
            return true;
        }
    }
    return false;
}

static bool has_use(const struct template_part *part)
{
    return (part->revision_line | part->lookup_line | part->data_lookup_line) != 0;
}

/* `tpl` may evaluate any value, and any file that a template reads. Returns the place among these
 * that may have a use, or NULL. */
static const char *find_evaluated(struct walk *w)
{
    const size_t first = w->reached.count;
    bool calls_tpl = false;
    ARRAY_EACH (part, w->reached) {
        calls_tpl |= (*part)->calls_tpl;
    }
    if (!calls_tpl) {
        return NULL;
    }
    (void)reach_name(w, "");
    follow(w, first);
    for (size_t i = w->reached.count; i-- > 0;) {
        const struct template_part *part = w->reached.items[i];
        if (i >= first && has_use(part)) {
            return part->path;
        }
        if (part->reads_files) {
            return text_printf(w->r->mem, "the files that %s reads", part->path);
        }
    }
    return NULL;
}

/* Returns the file of a use that a real upgrade may reach, or NULL: by a computed name, or in a
 * template beside that of the StatefulSet which has printed nothing. */
static const char *find_doubtful(const struct walk *w)
{
    const char *own = w->r->set->template_name;
    const char *end = own != NULL ? strstr(own, "/templates/") : NULL;
    bool has_computed_include = false;
    ARRAY_EACH (part, w->reached) {
        has_computed_include |= (*part)->has_computed_include;
    }
    ARRAY_EACH (item, w->all->parts) {
        const struct template_part *part = *item;
        if (part->is_reached || !has_use(part)) {
            continue;
        }
        const bool is_sibling =
            end != NULL &&
            strncmp(part->name, own, (size_t)(end - own) + strlen("/templates/")) == 0;
        if (has_computed_include || (is_sibling && !text_ends_with(part->name, "/NOTES.txt") &&
                                     !has_output(w->r, part->name))) {
            return part->path;
        }
    }
    return NULL;
}

void templates_check(struct reading *r, struct templates *templates, struct text_list generating)
{
    struct walk w = {
        .r = r, .all = templates, .unread = templates->is_incomplete ? "all templates" : NULL};
    ARRAY_EACH (part, templates->parts) {
        (*part)->is_reached = false;
    }
    r->current = NULL;
    check_sources(&w, generating, false);
    check_sources(&w, generating, true);
    r->current = r->set;
    const char *evaluated = find_evaluated(&w);
    const char *doubtful = evaluated != NULL ? evaluated : find_doubtful(&w);
    if (reading_leaves_out(r, "Template", "Revision") &&
        reading_leaves_out(r, "Template", "lookup")) {
        return;
    }
    if (w.unread != NULL) {
        reading_warn(
            r,
            "upgrades do not cover `.Release.Revision` and `lookup`, because %s could not be read; "
            "if --render runs Helm, unpack the chart and its subcharts, and name its directory "
            "there",
            w.unread);
    } else if (doubtful != NULL) {
        reading_warn(r, "upgrades do not cover `.Release.Revision` and `lookup` in %s", doubtful);
    }
}

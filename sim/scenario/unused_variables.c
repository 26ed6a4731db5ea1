/* Refuses a variable of `vary` that nothing uses, because its cases would test the same. */
#include "base/text.h"
#include "expand.h"
#include "map_edits.h"

/* True if the condition has a term such as `NAME == WORD`. */
static bool compares(const char *condition, const char *name)
{
    for (const char *at = condition; (at = strstr(at, name)) != NULL; at++) {
        const char *sign = at + strlen(name);
        sign += strspn(sign, " ");
        if ((at == condition || at[-1] == ' ') && (*sign == '=' || *sign == '!')) {
            return true;
        }
    }
    return false;
}

static bool has_use(const struct tree *t, const char *name, const char *placeholder)
{
    const struct tree *condition = tree_get(t, "if");
    bool found =
        (t->kind == TREE_SCALAR && strstr(t->text, placeholder) != NULL) ||
        (condition != NULL && condition->kind == TREE_SCALAR && compares(condition->text, name));
    for (size_t i = 0; i < t->count && !found; i++) {
        found = has_use(t->items[i], name, placeholder) ||
                (t->kind == TREE_MAP && has_use(t->keys[i], name, placeholder));
    }
    return found;
}

static bool is_used(const struct tree *root, const char *name, struct mem *mem)
{
    const char *placeholder = text_printf(mem, "${%s}", name);
    for (size_t i = 0; i < root->count; i++) {
        const bool is_prose = is_among_words(root->keys[i]->text, " about answer ");
        if (!is_prose && has_use(root->items[i], name, placeholder)) {
            return true;
        }
    }
    return false;
}

static bool is_same(const struct tree *a, const struct tree *b)
{
    bool same = a->kind == b->kind && a->count == b->count &&
                (a->kind != TREE_SCALAR || strcmp(a->text, b->text) == 0);
    for (size_t i = 0; i < a->count && same; i++) {
        same = is_same(a->items[i], b->items[i]) &&
               (a->kind != TREE_MAP || is_same(a->keys[i], b->keys[i]));
    }
    return same;
}

static bool differs_between_cases(const struct tree *cases, const char *name)
{
    for (size_t i = 1; i < cases->count; i++) {
        if (!is_same(tree_get(cases->items[0], name), tree_get(cases->items[i], name))) {
            return true;
        }
    }
    return false;
}

static void refuse(struct diagnostics *m, const struct tree *name)
{
    diagnostic_add(m, name->at,
                   "nothing uses \"%s\", so its cases test the same; write \"${%s}\" where the "
                   "value belongs, or remove it",
                   name->text, name->text);
}

void refuse_unused_variables(const struct parsed_file *file, struct diagnostics *m)
{
    const struct tree *vary = tree_get(file->root, "vary");
    for (size_t i = 0; vary != NULL && i < vary->count; i++) {
        const struct tree *cases = file->vary->tables[i].cases;
        const struct tree *values = cases->items[0];
        bool has_differing_value = false;
        for (size_t k = 0; k < values->count; k++) {
            const char *name = values->keys[k]->text;
            const bool differs = differs_between_cases(cases, name);
            has_differing_value |= differs;
            if (differs && !is_used(file->root, name, m->mem)) {
                refuse(m, values->keys[k]);
            }
        }
        if (cases->count > 1 && !has_differing_value &&
            !is_used(file->root, vary->keys[i]->text, m->mem)) {
            refuse(m, vary->keys[i]);
        }
    }
}

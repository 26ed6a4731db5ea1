/* Reads `calls`: requests of etcd's API with the field names of its .proto files, and pauses
 * between them. The result is the input of the client in load/script.h. */
#include "base/varint.h"
#include "load/script.h"
#include "schema.h"
#include "steps.h"

#define TIMES_MAX    100000
#define RESULT_MARK  UINT64_C(0xD6E8FEB866590000)
#define ONLY_NUMBERS "`calls` takes a step's lease or revision, in a field that is a number"

static void pack_message(struct parser *p, const struct tree *t,
                         const ProtobufCMessageDescriptor *type, struct buf *out);

static int64_t read_integer(struct parser *p, const struct tree *t,
                            const ProtobufCFieldDescriptor *field)
{
    const char *text = NULL;
    int64_t number = 0;
    bool truth = false;
    if (field->type == PROTOBUF_C_TYPE_BOOL) {
        return value_bool(p, t, field->name, &truth) && truth;
    }
    if (field->type == PROTOBUF_C_TYPE_ENUM) {
        const ProtobufCEnumDescriptor *type = field->descriptor;
        const char **names = mem_zalloc(p->mem, type->n_values, sizeof(names[0]));
        for (unsigned i = 0; i < type->n_values; i++) {
            names[i] = type->values[i].name;
        }
        int choice = value_choice(p, t, field->name, names, type->n_values);
        return choice >= 0 ? type->values[choice].value : 0;
    }
    if (value_text(p, t, field->name, &text) && slice_to_i64(slice_str(text), &number) != 0) {
        mistake_add(p->m, t->at, "%s is a whole number, not \"%s\"", field->name, text);
    }
    return number;
}

/* If the value is a placeholder such as ${grant.lease}, packs a number that stands for it. */
static bool pack_result(struct parser *p, const struct tree *t, struct buf *out)
{
    bool braces = t->len > 3 && strncmp(t->text, "${", 2) == 0 && t->text[t->len - 1] == '}';
    struct result_use *use =
        braces ? result_read(p, mem_strdup(p->mem, t->text + 2, t->len - 3), t->at) : NULL;
    if (use == NULL) {
        return false;
    }
    if (use->field == RESULT_VALUE || use->field == RESULT_OUTPUT) {
        mistake_add(p->m, t->at, ONLY_NUMBERS);
    }
    /* A number with its highest bit has the full length. */
    uint64_t mark = RESULT_MARK + p->s->steps[p->step].action.ctl.use_count;
    use->packed = scenario_packed_number(p->mem, mark);
    buf_add_varint(out, mark);
    return true;
}

static void pack_field(struct parser *p, const struct tree *t,
                       const ProtobufCFieldDescriptor *field, struct buf *out)
{
    struct buf inner = {.mem = p->mem};
    const char *text = NULL;
    if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
        pack_message(p, t, field->descriptor, &inner);
    } else if (field->type != PROTOBUF_C_TYPE_BYTES) {
        buf_add_varint(out, field->id << 3 | PROTOBUF_C_WIRE_TYPE_VARINT);
        if (!pack_result(p, t, out)) {
            buf_add_varint(out, (uint64_t)read_integer(p, t, field));
        }
        return;
    } else if (value_any_text(p, t, field->name, &text)) {
        size_t uses = p->s->steps[p->step].action.ctl.use_count;
        uint64_t ids[SCENARIO_MEMBERS_MAX];
        memset(ids, 1, sizeof(ids));
        text = scenario_fill_members(p->s, NULL, text, p->mem);
        if (scenario_fill_members(p->s, ids, text, p->mem) != text) {
            mistake_add(p->m, t->at,
                        "`calls` takes ${MEMBER.peer} and ${MEMBER.client}, but no ID");
        }
        buf_add_str(&inner, text);
        results_read(p, t);
        if (p->s->steps[p->step].action.ctl.use_count > uses) {
            mistake_add(p->m, t->at, ONLY_NUMBERS);
        }
    }
    buf_add_varint(out, field->id << 3 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED);
    buf_add_varint(out, inner.len);
    buf_add_slice(out, buf_slice(&inner));
    buf_fini(&inner);
}

static void pack_message(struct parser *p, const struct tree *t,
                         const ProtobufCMessageDescriptor *type, struct buf *out)
{
    const char **names = mem_zalloc(p->mem, type->n_fields + 1, sizeof(names[0]));
    for (unsigned i = 0; i < type->n_fields; i++) {
        names[i] = type->fields[i].name;
    }
    if (t->kind != TREE_MAP && t->kind != TREE_NULL) {
        mistake_add(p->m, t->at, "a %s is a map of its fields, not %s", type->short_name,
                    tree_kind_name(t));
    }
    for (size_t i = 0; i < t->count && t->kind == TREE_MAP; i++) {
        const struct tree *value = t->items[i];
        unsigned k = 0;
        while (k < type->n_fields && strcmp(names[k], t->keys[i]->text) != 0) {
            k++;
        }
        if (k == type->n_fields) {
            unknown_word(p, t->keys[i]->at, "field", t->keys[i]->text, names, type->n_fields);
            continue;
        }
        bool list = type->fields[k].label == PROTOBUF_C_LABEL_REPEATED && value->kind == TREE_LIST;
        for (size_t n = 0; n < (list ? value->count : 1); n++) {
            pack_field(p, list ? value->items[n] : value, &type->fields[k], out);
        }
    }
    mem_free(p->mem, names);
}

static void read_call(struct parser *p, const struct tree *t, struct buf *script, struct buf *title)
{
    const struct tree *repeats = t->kind == TREE_MAP ? tree_get(t, "times") : NULL;
    const struct tree *width = t->kind == TREE_MAP ? tree_get(t, "at-once") : NULL;
    uint64_t at_once = 1;
    const char *names[SCRIPT_METHODS];
    struct buf packed = {.mem = p->mem};
    uint64_t times = 1;
    if (t->kind != TREE_MAP || t->count != 1U + (repeats != NULL) + (width != NULL)) {
        mistake_add(p->m, t->at,
                    "an item of `calls` is a pause, such as 1s, or one method with its request, "
                    "such as {Put: {key: a, value: b}, times: 3}");
        return;
    }
    for (size_t i = 0; i < SCRIPT_METHODS; i++) {
        names[i] = script_method_name(i);
    }
    size_t at = 0;
    while (strcmp(t->keys[at]->text, "times") == 0 || strcmp(t->keys[at]->text, "at-once") == 0) {
        if (++at == t->count) {
            return; /* a key is there twice, which tree.c has reported */
        }
    }
    int method = value_choice(p, t->keys[at], "a method", names, SCRIPT_METHODS);
    if (method < 0 ||
        (width != NULL && !value_number(p, width, "`at-once`", 1, SCRIPT_AT_ONCE_MAX, &at_once)) ||
        (repeats != NULL && !value_number(p, repeats, "`times`", 1, TIMES_MAX, &times))) {
        return;
    }
    pack_message(p, t->items[at], script_methods[method]->request, &packed);
    buf_printf(script, "%s %llu %llu ", names[method], (unsigned long long)times,
               (unsigned long long)at_once);
    for (size_t i = 0; i < packed.len; i++) {
        buf_printf(script, "%02x", packed.ptr[i]);
    }
    buf_add_str(script, "\n");
    buf_add_str(title, title->len > 0 ? ", " : "");
    if (times > 1) {
        buf_printf(title, "%llu x ", (unsigned long long)times);
    }
    buf_add_str(title, names[method]);
    buf_fini(&packed);
}

void action_calls(struct parser *p, void *into, const struct tree *t)
{
    struct step_reading *r = into;
    struct buf script = {.mem = p->mem};
    struct buf title = {.mem = p->mem};
    size_t before = p->m->count;
    if (!action_begin(p, r, t, ACTION_CTL, "calls")) {
        return;
    }
    for (size_t i = 0; i < (t->kind == TREE_LIST ? t->count : 1); i++) {
        const struct tree *item = t->kind == TREE_LIST ? t->items[i] : t;
        int64_t wait_ns = 0;
        if (item->kind != TREE_SCALAR) {
            read_call(p, item, &script, &title);
        } else if (value_duration(p, item, "a pause in `calls`", &wait_ns)) {
            buf_printf(&script, "wait %lld\n", (long long)wait_ns);
        }
    }
    if (title.len == 0 && p->m->count == before) {
        mistake_add(p->m, t->at, "`calls` needs a request, such as {Put: {key: a, value: b}}");
    }
    r->step->action.ctl.text = buf_cstr(&title);
    r->step->action.ctl.script = buf_cstr(&script);
}

void calls_schema(struct json *j)
{
    static const struct key_rule counts[] = {
        {"times", NULL, "1..100000", "How often the request is sent"},
        {"at-once", NULL, "1..100", "How many are open together"}};
    struct key_rule methods[SCRIPT_METHODS];
    for (size_t i = 0; i < SCRIPT_METHODS; i++) {
        methods[i] = (struct key_rule){script_method_name(i), NULL, "nothing | {any}",
                                       script_methods[i]->request->name};
    }
    schema_tables(j, "call", "", methods, SCRIPT_METHODS, counts, 2);
}

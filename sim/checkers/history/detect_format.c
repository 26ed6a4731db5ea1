/* Recognises the kind of a history by its first entry. */
#include "base/text.h"
#include "datum.h"
#include "history/recorded.h"

static enum recorded_notation of_object(const struct datum *d)
{
    if (datum_get(d, "ClientId") != NULL || datum_get(d, "Input") != NULL ||
        datum_get(d, "Request") != NULL) {
        return NOTATION_ETCD_PART;
    }
    if (datum_get(d, "op") != NULL) {
        return NOTATION_REQUESTS;
    }
    if (datum_get(d, "process") != NULL || datum_get(d, "f") != NULL) {
        return NOTATION_JSON_EVENTS;
    }
    return datum_get(d, "message") != NULL ? NOTATION_JSON_LOG : NOTATION_REQUESTS;
}

/* True if the text begins with a map whose first key is a string, followed by a colon. In EDN, a
 * colon that touches a letter begins a keyword. */
static bool is_json(struct slice text)
{
    text = text_trim(slice_from(text, 1));
    if (!slice_starts_with(text, "\"")) {
        return false;
    }
    text = slice_from(text, 1);
    (void)slice_cut(&text, '"');
    text = text_trim(text);
    bool keyword = text.len > 1 && text.ptr[0] == ':' &&
                   (slice_starts_with(text, ":invoke") || slice_starts_with(text, ":info") ||
                    slice_starts_with(text, ":read") || slice_starts_with(text, ":write") ||
                    slice_starts_with(text, ":cas") || slice_starts_with(text, ":nemesis"));
    return text.len == 0 || (text.ptr[0] == ':' && !keyword);
}

enum recorded_notation recorded_notation(struct mem *mem, struct slice text)
{
    struct datum_list list = datum_list_of(mem, text, false);
    int c = datum_edn_peek(&list.in);
    if (c == '{' && is_json(list.in.rest)) {
        struct datum *first = datum_json(&list.in);
        enum recorded_notation notation = of_object(first);
        datum_free(mem, first);
        return notation;
    }
    if (text_trim(text).len == 0) {
        return NOTATION_REQUESTS;
    }
    bool edn = c < 0 || c == '{' || c == ']' || c == ')' || c == '^' ||
               (c == '#' && !slice_starts_with(list.in.rest, "# "));
    return edn ? NOTATION_EDN : NOTATION_LOG;
}

#include "runner/junit_reader.h"

#include <expat.h>
#include <stdlib.h>

#include "base/duration.h"
#include "base/macros.h"
#include "base/text.h"
#include "base/xml.h"
#include "scenario/encoding.h"
#include "secrets/secrets.h"

#define DEPTH_MAX   64
#define NAME_BYTES  500
#define TEXT_BYTES  ((size_t)4000) /* from each end */
#define SECONDS_MAX 1e6

struct reading {
    XML_Parser parser;
    struct junit_cases *cases;
    bool is_junit;       /* its root says so */
    bool is_other_xml;   /* likewise */
    const char *refusal; /* NULL: it has met no limit */
    size_t depth;
    const char *suites[DEPTH_MAX + 1]; /* the name of the nearest testsuite, for each depth */
    size_t case_depth;                 /* of the open testcase; 0: there is none */
    size_t text_depth;                 /* of the element whose text is kept; likewise */
    bool is_output;                    /* that element is system-out */
    struct buf decoded;                /* a file in UTF-16, as UTF-8 */
    struct buf text;
    struct buf hidden; /* the result of without_secrets */
};

static void refuse(struct reading *r, const char *refusal)
{
    r->refusal = refusal;
    XML_StopParser(r->parser, XML_FALSE);
}

/* Returns the offset of the UTF-8 character that has the byte `at`, or else the text's length. */
static size_t character_start(struct slice text, size_t at)
{
    at = MIN(at, text.len);
    while (at > 0 && at < text.len && (text.ptr[at] & 0xC0) == 0x80) {
        at--;
    }
    return at;
}

static char *copy_short(const struct reading *r, struct slice text)
{
    return text_copy_slice(r->cases->mem, slice_of(text.ptr, character_start(text, NAME_BYTES)));
}

/* Output hides a secret only if it is whole, so this precedes any cut or change of white space. The
 * result is valid until the next call. */
static struct slice without_secrets(struct reading *r, struct slice text)
{
    buf_clear(&r->hidden);
    secrets_hide(SECRETS_TEXT, text, &r->hidden);
    return text_trim(slice_str(buf_cstr(&r->hidden)));
}

static char *attribute(struct reading *r, const char **attributes, const char *name)
{
    while (attributes[0] != NULL && strcmp(attributes[0], name) != 0) {
        attributes += 2;
    }
    return copy_short(r, without_secrets(r, slice_str(attributes[0] != NULL ? attributes[1] : "")));
}

static const char *on_one_line(char *name)
{
    for (char *at = strpbrk(name, "\r\n"); at != NULL; at = strpbrk(at, "\r\n")) {
        *at = ' ';
    }
    return name;
}

static struct junit_case *open_case(const struct reading *r)
{
    return &r->cases->list.items[r->cases->list.count - 1];
}

static void begin_case(struct reading *r, const char **attributes)
{
    if (r->cases->list.count == JUNIT_CASES_MAX) {
        refuse(r, "the run has more than 50,000 test cases");
        return;
    }
    const char *class = on_one_line(attribute(r, attributes, "classname"));
    const char *status = attribute(r, attributes, "status");
    /* Nothing else marks a disabled test of GoogleTest or CTest. */
    const bool is_disabled = strcmp(status, "notrun") == 0 || strcmp(status, "disabled") == 0;
    const double seconds = strtod(attribute(r, attributes, "time"), NULL);
    *ARRAY_PUSH(r->cases->mem, r->cases->list) = (struct junit_case){
        .suite = r->cases->suites,
        .class = *class != '\0' ? class : r->suites[r->depth],
        .name = on_one_line(attribute(r, attributes, "name")),
        .outcome = is_disabled ? CASE_SKIPPED : CASE_PASSED,
        .time_ns = seconds > 0 && seconds < SECONDS_MAX ? (int64_t)(seconds * (double)SEC_NS) : 0,
        .message = "",
        .text = ""};
    r->case_depth = r->depth;
}

static void keep_text(struct reading *r, bool is_output)
{
    r->text_depth = r->depth;
    r->is_output = is_output;
    buf_clear(&r->text);
}

/* The first failure counts. A flakyFailure of Maven, Gradle or nextest is of a case that has passed
 * in the end. CTest leaves the failure empty, and adds the test's output after it. */
static void begin_result(struct reading *r, const char *tag, const char **attributes)
{
    struct junit_case *c = open_case(r);
    const bool fails = strcmp(tag, "failure") == 0 || strcmp(tag, "error") == 0;
    if (c->outcome != CASE_FAILED && (fails || strcmp(tag, "skipped") == 0)) {
        c->outcome = fails ? CASE_FAILED : CASE_SKIPPED;
        c->message = attribute(r, attributes, "message");
        keep_text(r, false);
    } else if (c->outcome == CASE_FAILED && *c->text == '\0' && strcmp(tag, "system-out") == 0) {
        keep_text(r, true);
    }
}

static void on_start(void *data, const char *tag, const char **attributes)
{
    struct reading *r = data;
    const bool is_suite = strcmp(tag, "testsuite") == 0;
    r->is_junit |= r->depth == 0 && (is_suite || strcmp(tag, "testsuites") == 0);
    if (!r->is_junit) {
        r->is_other_xml = true;
        XML_StopParser(r->parser, XML_FALSE);
        return;
    }
    if (r->depth == DEPTH_MAX) {
        refuse(r, "its elements are nested too deeply");
        return;
    }
    r->depth++;
    r->cases->suites += is_suite;
    r->suites[r->depth] =
        is_suite ? on_one_line(attribute(r, attributes, "name")) : r->suites[r->depth - 1];
    if (r->case_depth == 0 && strcmp(tag, "testcase") == 0) {
        begin_case(r, attributes);
    } else if (r->case_depth != 0 && r->depth == r->case_depth + 1) {
        begin_result(r, tag, attributes);
    }
}

static void on_text(void *data, const char *text, int len)
{
    struct reading *r = data;
    if (r->text_depth != 0) {
        buf_add(&r->text, text, (size_t)len);
    }
}

/* Returns a copy with at most so many bytes from each end. Some tools put the reason before a stack
 * trace, and others after it. */
static const char *copy_ends(const struct reading *r, struct slice text, size_t bytes,
                             const char *gap)
{
    if (text.len <= 2 * bytes) {
        return text_copy_slice(r->cases->mem, text);
    }
    const struct slice end = slice_from(text, character_start(text, text.len - bytes));
    return text_printf(r->cases->mem, "%.*s%s%.*s", (int)character_start(text, bytes),
                       (const char *)text.ptr, gap, (int)end.len, (const char *)end.ptr);
}

/* Returns the text on one line, without the lines that `go test` adds. */
static const char *condense(const struct reading *r, struct slice text)
{
    struct buf words = {.mem = r->cases->mem};
    while (text.len > 0) {
        struct slice line = text_trim(text_line(&text));
        const bool is_frame =
            slice_starts_with(line, "=== ") || slice_starts_with(line, "--- FAIL: ");
        while (line.len > 0 && !is_frame) {
            buf_add_str(&words, words.len > 0 ? " " : "");
            buf_add_slice(&words, text_word(&line));
        }
    }
    return copy_ends(r, slice_str(buf_cstr(&words)), NAME_BYTES / 2, " [...] ");
}

/* True for a line that ends like "lock_test.cc:9" or "src/lock.rs:9:5:". */
static bool ends_in_position(struct slice line)
{
    const size_t end = line.len - (line.len > 0 && line.ptr[line.len - 1] == ':');
    size_t at = end;
    while (at > 0 && line.ptr[at - 1] >= '0' && line.ptr[at - 1] <= '9') {
        at--;
    }
    return at > 0 && at < end && line.ptr[at - 1] == ':';
}

/* Returns a message whose first line has the reason. Jest writes no message, and begins the text
 * with the reason. Go's tools and CTest write "Failed" or nothing. GoogleTest and nextest begin
 * both with the position. */
static const char *message_of(const struct reading *r, const struct junit_case *c)
{
    const struct slice text = text_trim(slice_str(c->text));
    struct slice rest = *c->message != '\0' ? slice_str(c->message) : text;
    const struct slice first = text_line(&rest);
    const char *line = copy_short(r, first);
    if (strcmp(c->message, "Failed") == 0 || (*c->message == '\0' && r->is_output) ||
        (ends_in_position(first) && slice_starts_with(text, line))) {
        const char *reason = condense(r, text);
        return *reason != '\0' ? reason : c->message;
    }
    return *c->message != '\0' ? c->message : line;
}

static void end_result(struct reading *r)
{
    struct junit_case *c = open_case(r);
    c->text = copy_ends(r, without_secrets(r, buf_slice(&r->text)), TEXT_BYTES, "\n[...]\n");
    c->message = message_of(r, c);
}

static void on_end(void *data, const char *tag)
{
    struct reading *r = data;
    (void)tag;
    if (r->refusal != NULL || r->is_other_xml) {
        return; /* expat still reports the end of an empty element at which it was stopped */
    }
    if (r->depth == r->text_depth) {
        end_result(r);
        r->text_depth = 0;
    }
    r->case_depth = r->depth == r->case_depth ? 0 : r->case_depth;
    r->depth--;
}

/* Entities could expand a small file to any size. */
static void on_doctype(void *data, const char *name, const char *system, const char *public,
                       int has_declarations)
{
    (void)name;
    (void)system;
    (void)public;
    if (has_declarations != 0) {
        refuse(data, "its DOCTYPE has declarations");
    }
}

/* Returns the length of a reference such as `&#27;` to a control character that XML forbids, if the
 * text begins with one, or else 0. */
static size_t forbidden_reference_length(struct slice text)
{
    char digits[12] = "";
    char *end = NULL;
    if (!slice_starts_with(text, "&#")) {
        return 0;
    }
    const size_t prefix = slice_starts_with(text, "&#x") ? 3 : 2;
    memcpy(digits, text.ptr + prefix, MIN(text.len - prefix, sizeof(digits) - 1));
    const unsigned long code = strtoul(digits, &end, prefix == 3 ? 16 : 10);
    const bool is_allowed = code >= ' ' || code == '\n' || code == '\r' || code == '\t';
    return *end == ';' && !is_allowed ? prefix + (size_t)(end - digits) + 1 : 0;
}

/* This is the only other encoding that expat has. It must not follow further names, because it
 * would refuse the whole file, and because tools write "utf8" and "UTF-16" over text in UTF-8. */
static bool declares_latin_1(struct slice xml)
{
    struct slice declaration = slice_cut(&xml, '>');
    return slice_starts_with(declaration, "<?xml") &&
           (text_find(declaration, "-8859-1\"") >= 0 || text_find(declaration, "-8859-1'") >= 0);
}

/* Some tools copy a test's output as it is, with colours and binary keys, which XML forbids. Such a
 * character becomes `?`. Returns the number of bytes written, which is at most that of the text. */
static size_t repair(struct slice text, bool is_utf8, uint8_t *out)
{
    size_t len = 0;
    while (text.len > 0) {
        const uint8_t byte = text.ptr[0];
        const size_t reference = byte == '&' ? forbidden_reference_length(text) : 0;
        size_t taken = byte == '\r' || (byte >= 0x80 && !is_utf8) ? 1 : xml_character_length(text);
        if (reference == 0 && taken > 0) {
            memcpy(out + len, text.ptr, taken);
            len += taken;
        } else {
            out[len++] = '?';
            taken = reference > 0 ? reference : MAX(slice_utf8_length(text), 1);
        }
        text = slice_from(text, taken);
    }
    return len;
}

static bool parse(struct reading *r, struct slice file)
{
    const bool is_utf8 = !declares_latin_1(text_trim(file)); /* a byte order mark overrides that */
    const struct slice xml =
        text_trim(text_decode_piece(&(struct text_stream){0}, file, &r->decoded));
    (void)XML_SetEncoding(r->parser, is_utf8 ? "UTF-8" : "ISO-8859-1");
    uint8_t *copy = XML_GetBuffer(r->parser, (int)xml.len + 1);
    return copy != NULL &&
           XML_ParseBuffer(r->parser, (int)repair(xml, is_utf8, copy), XML_TRUE) == XML_STATUS_OK;
}

/* The first character of XML is in ASCII, so UTF-32 and unmarked UTF-16 have a NUL in it. */
bool junit_has_other_encoding(struct slice xml, struct mem *mem)
{
    struct buf scratch = {.mem = mem};
    const struct slice start =
        text_decode_piece(&(struct text_stream){0}, slice_of(xml.ptr, MIN(xml.len, 4)), &scratch);
    const bool has_nul = slice_find(slice_of(start.ptr, MIN(start.len, 2)), 0) >= 0;
    buf_fini(&scratch);
    return has_nul;
}

int junit_read(struct slice xml, struct junit_cases *cases, struct buf *why)
{
    if (junit_has_other_encoding(xml, cases->mem)) {
        buf_add_str(why, JUNIT_OTHER_ENCODING "; write the file as UTF-8");
        return ERR_FORMAT;
    }
    const size_t before = cases->list.count;
    struct reading r = {.parser = XML_ParserCreate(NULL),
                        .cases = cases,
                        .suites = {""},
                        .decoded.mem = cases->mem,
                        .text.mem = cases->mem,
                        .hidden.mem = cases->mem};
    if (r.parser == NULL) {
        buf_add_str(why, "there is no memory to parse it");
        return ERR_FORMAT;
    }
    XML_SetUserData(r.parser, &r);
    XML_SetElementHandler(r.parser, on_start, on_end);
    XML_SetCharacterDataHandler(r.parser, on_text);
    XML_SetStartDoctypeDeclHandler(r.parser, on_doctype);
    const bool is_good = parse(&r, xml) || r.is_other_xml;
    if (!is_good) {
        cases->list.count = before;
        /* Debian 13's Expat deprecates this for a function that Debian 12's lacks. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
        buf_printf(why, "line %lu: %s", (unsigned long)XML_GetCurrentLineNumber(r.parser),
                   r.refusal != NULL ? r.refusal : XML_ErrorString(XML_GetErrorCode(r.parser)));
#pragma GCC diagnostic pop
    }
    XML_ParserFree(r.parser);
    buf_fini(&r.decoded);
    buf_fini(&r.text);
    buf_fini(&r.hidden);
    return is_good ? 0 : ERR_FORMAT;
}

#define _GNU_SOURCE /* for environ */
#include <ctype.h>
#include <fnmatch.h>
#include <unistd.h>

#include "base/array.h"
#include "base/each.h"
#include "base/fmt.h"
#include "base/macros.h"
#include "base/text.h"
#include "secrets/secrets.h"

#define NAME_BYTES_MAX    128
#define STRONG_BYTES_MIN  6
#define STRONG_DIGITS_MIN 9

static struct {
    struct mem_pool *pool;
    ARRAY(struct secret) list;
} known;

/* Writes the name as that of a shell variable. Of a long one, only the end is kept. */
static void spell_as_variable(struct slice name, char out[NAME_BYTES_MAX])
{
    size_t len = 0;
    name = slice_from(name, name.len - MIN(name.len, NAME_BYTES_MAX - 1));
    for (size_t i = 0; i < name.len; i++) {
        if (len > 0 || isalpha(name.ptr[i])) {
            out[len++] = (char)(isalnum(name.ptr[i]) ? toupper(name.ptr[i]) : '_');
        }
    }
    out[len] = '\0';
}

static bool matches_any(const char *name, const char *const *patterns, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (fnmatch(patterns[i], name, 0) == 0) {
            return true;
        }
    }
    return false;
}

bool secrets_name_marks_one(struct slice name)
{
    static const char *const marks[] = {"*PASSWORD*",    "*PASSWD*",      "*PASSPHRASE*",
                                        "*SECRET*",      "*TOKEN",        "*TOKEN_*",
                                        "*CREDENTIAL*",  "PASS",          "*_PASS",
                                        "*_PASS_[0-9]*", "*_PW",          "*_PWD",
                                        "*APIKEY*",      "*API_KEY*",     "*ACCESS_KEY*",
                                        "*PRIVATE_KEY*", "*SIGNING_KEY*", "*ENCRYPTION_KEY*"};
    /* These only say something about a secret. etcd's cluster token is a name. */
    static const char *const others[] = {"*FILE",
                                         "*PATH",
                                         "*_DIR",
                                         "*NAME",
                                         "*_URL",
                                         "*_TTL",
                                         "*TIMEOUT",
                                         "*LENGTH",
                                         "*_STDIN",
                                         "NO_*",
                                         "*INITIAL_CLUSTER_TOKEN"};
    char spelled[NAME_BYTES_MAX];
    spell_as_variable(name, spelled);
    return matches_any(spelled, marks, COUNT(marks)) &&
           !matches_any(spelled, others, COUNT(others));
}

bool secrets_value_is_weak(struct slice value)
{
    bool is_number = true;
    for (size_t i = 0; i < value.len; i++) {
        is_number &= isdigit(value.ptr[i]) != 0;
    }
    return value.len < (is_number ? STRONG_DIGITS_MIN : STRONG_BYTES_MIN) ||
           slice_eq_str(value, "secret") || slice_eq_str(value, "password");
}

/* Returns the name of a variable of this process that has the secret; else an empty text. With that
 * name, a printed command works in the user's shell as it is. */
static struct slice exported_name(struct slice value)
{
    for (char **variable = environ; *variable != NULL; variable++) {
        struct slice rest = slice_str(*variable);
        const struct slice name = slice_cut(&rest, '=');
        char spelled[NAME_BYTES_MAX];
        spell_as_variable(name, spelled);
        if (slice_eq(rest, value) && slice_eq_str(name, spelled) && secrets_name_marks_one(name)) {
            return name;
        }
    }
    return slice_str("");
}

static bool is_taken(const char *name)
{
    ARRAY_EACH (secret, known.list) {
        if (strcmp(secret->name, name) == 0) {
            return true;
        }
    }
    return false;
}

static const char *new_name(struct slice wanted, struct slice value, struct mem *mem)
{
    const struct slice exported = exported_name(value);
    char stem[NAME_BYTES_MAX];
    char name[NAME_BYTES_MAX + 24];
    spell_as_variable(exported.len > 0 ? exported : wanted, stem);
    fmt(name, sizeof(name), "%s", *stem != '\0' ? stem : "SECRET");
    for (size_t number = 2; is_taken(name); number++) {
        fmt(name, sizeof(name), "%s_%zu", *stem != '\0' ? stem : "SECRET", number);
    }
    return text_copy(mem, name);
}

/* True for a text such as $DB_PASSWORD, which already stands for a secret. */
static bool is_name_of_secret(struct slice value)
{
    char spelled[NAME_BYTES_MAX];
    spell_as_variable(value, spelled);
    return slice_starts_with(value, "$") && slice_eq_str(slice_from(value, 1), spelled) &&
           secrets_name_marks_one(value);
}

void secrets_add(struct slice name, struct slice marker, struct slice value)
{
    const bool is_weak = secrets_value_is_weak(value);
    const char *same_name = NULL;
    if (value.len == 0 || is_name_of_secret(value) || slice_find(value, '\0') >= 0) {
        return;
    }
    ARRAY_EACH (secret, known.list) {
        if (slice_eq_str(value, secret->value)) {
            if (!is_weak || slice_eq_str(marker, secret->marker)) {
                return;
            }
            same_name = secret->name;
        }
    }
    known.pool = known.pool != NULL ? known.pool : mem_pool_new(UINT64_MAX, -1);
    struct mem *mem = mem_pool_mem(known.pool);
    const struct secret secret = {.name =
                                      same_name != NULL ? same_name : new_name(name, value, mem),
                                  .marker = text_copy_slice(mem, marker),
                                  .value = text_copy_slice(mem, value),
                                  .is_weak = is_weak};
    *ARRAY_PUSH(mem, known.list) = secret;
}

const struct secret *secrets_at(size_t index)
{
    return index < known.list.count ? &known.list.items[index] : NULL;
}

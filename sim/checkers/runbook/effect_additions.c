/* Writes the texts with which an effect would name a change. */
#include <ctype.h>

#include "base/text.h"
#include "effect.h"
#include "scenario/inputs.h"

#define PREFIXES_MAX 4
#define PREFIX_BYTES 64

static struct text_list only(struct mem *mem, const char *name, const char *value)
{
    struct text_list texts = {0};
    text_list_add(&texts, text_printf(mem, "%s=%s", name, value), mem);
    return texts;
}

const char *text_for_members(const struct journal *journal, const char *name, uint64_t members)
{
    return text_printf(journal->mem, "%s=%s", name,
                       scenario_replace(journal->mem, names_of(journal, members), ", ", ","));
}

/* Values ----------------------------------------------------------------------------------------*/

/* Returns the text with `*` in each place at which the word stands on its own. */
static const char *without_word(struct mem *mem, const char *text, const char *word)
{
    const size_t len = word != NULL ? strlen(word) : 0;
    struct buf pattern = {.mem = mem};
    for (const char *at = text; *at != '\0';) {
        const bool is_word = len > 0 && strncmp(at, word, len) == 0 &&
                             (at == text || !isalnum((unsigned char)at[-1])) &&
                             !isalnum((unsigned char)at[len]);
        buf_add_u8(&pattern, is_word ? '*' : (uint8_t)*at);
        at += is_word ? len : 1;
    }
    return buf_cstr(&pattern);
}

/* Returns the member's value as a pattern. With `is_general`, it fits the values that other members
 * have with their own addresses and names. */
static const char *pattern_of(const struct comparison *c, const struct finding *f, size_t member,
                              bool is_general)
{
    struct mem *mem = c->journal->mem;
    const struct member_spec *spec = c->journal->members[member].spec;
    const char *value = state_value(c->after, f->topic, f->fact, member);
    if (value == NULL || setting_has_own_star(f->fact)) {
        return value != NULL ? value : "";
    }
    const char *words[] = {spec->dns_name, spec->host, spec->name};
    const char *pattern = scenario_replace(mem, printable(c->journal, value), "*", "\\x2a");
    pattern = scenario_replace(mem, pattern, "\n", "\\x0a");
    for (size_t i = 0; is_general && i < sizeof(words) / sizeof(words[0]); i++) {
        pattern = without_word(mem, pattern, words[i]);
    }
    return pattern;
}

/* Returns the members whose value in this state does not fit the pattern. */
static uint64_t misfits(const struct comparison *c, const struct finding *f,
                        const struct cluster_state *state, const char *pattern)
{
    const struct effect_setting named = {f->fact, pattern, f->topic == TOPIC_MEMBERS};
    uint64_t members = 0;
    for (uint64_t rest = state->members; rest != 0; rest &= rest - 1) {
        const size_t i = first_member(rest);
        const char *value = state_value(state, f->topic, f->fact, i);
        members |= setting_fits(c->journal, state, i, &named, value) ? 0 : bit(i);
    }
    return members;
}

struct text_list additions_for_value(const struct comparison *c, const struct finding *f)
{
    struct mem *mem = c->journal->mem;
    const char *exact = pattern_of(c, f, first_member(f->members), false);
    if (f->topic == TOPIC_VERSIONS || misfits(c, f, c->after, exact) == 0) {
        return only(mem, f->name, exact);
    }
    /* A pattern that also fits the old values would hide that some members have kept theirs. */
    const char *general = pattern_of(c, f, first_member(f->members), true);
    const bool has_reached_all = (c->before->members & c->after->members & ~f->members) == 0;
    if (has_reached_all) {
        return only(mem, f->name, misfits(c, f, c->after, general) == 0 ? general : "*");
    }
    const bool is_new = (f->members & ~misfits(c, f, c->before, general)) == 0;
    return only(mem, f->name, is_new ? general : exact);
}

/* Certificates ----------------------------------------------------------------------------------*/

static bool is_new(const struct comparison *c, enum certificate_kind kind, size_t member)
{
    const char *name = certificate_kind_names[kind];
    const char *before = state_value(c->before, TOPIC_CERTIFICATES, name, member);
    const char *after = state_value(c->after, TOPIC_CERTIFICATES, name, member);
    return after != NULL && (before == NULL || strcmp(before, after) != 0);
}

struct text_list additions_for_certificate(const struct comparison *c, const struct finding *f)
{
    struct mem *mem = c->journal->mem;
    const size_t i = first_member(f->members);
    if (state_value(c->after, f->topic, f->fact, i) == NULL) {
        return only(mem, certificate_setting(f->fact), "");
    }
    if (text_ends_with(f->fact, "-ca")) {
        const bool has_both =
            is_new(c, CERTIFICATE_CLIENT_CA, i) && is_new(c, CERTIFICATE_PEER_CA, i);
        return only(mem, f->name, has_both ? "ca" : f->fact);
    }
    const bool has_both = is_new(c, CERTIFICATE_CLIENT, i) && is_new(c, CERTIFICATE_PEER, i);
    return only(mem, f->name, has_both ? "renewed" : f->fact);
}

/* Keys ------------------------------------------------------------------------------------------*/

/* Returns a prefix of the printable key; with `is_short`, only its first directory. */
static const char *prefix_of(struct mem *mem, const char *key, bool is_short)
{
    struct buf prefix = {.mem = mem};
    for (const char *at = key; *at != '\0' && prefix.len < PREFIX_BYTES; at++) {
        const uint8_t byte = (uint8_t)*at;
        if (byte == '\\' && at[1] == 'x' && isxdigit((unsigned char)at[2]) &&
            isxdigit((unsigned char)at[3])) {
            buf_printf(&prefix, "%.4s", at);
            at += strlen("xNN");
        } else if (byte <= ' ' || byte > '~' || strchr(",*\\", byte) != NULL) {
            buf_printf(&prefix, "\\x%02x", byte);
        } else {
            buf_add_u8(&prefix, byte);
        }
        if (is_short && byte == '/' && at > key) {
            break;
        }
    }
    return buf_cstr(&prefix);
}

struct text_list additions_for_keys(struct mem *mem, struct text_list keys)
{
    struct text_list prefixes = {0};
    for (size_t i = 0; i < keys.count && prefixes.count <= PREFIXES_MAX; i++) {
        const char *prefix = prefix_of(mem, keys.items[i], keys.count > PREFIXES_MAX);
        if (!text_is_among(prefix, prefixes.items, prefixes.count)) {
            text_list_add(&prefixes, prefix, mem);
        }
    }
    return only(mem, "keys",
                prefixes.count <= PREFIXES_MAX ? text_list_join(prefixes, ",", mem) : "*");
}

/* All of them -----------------------------------------------------------------------------------*/

uint64_t additions_miss(const struct comparison *c, const struct finding *f)
{
    const struct journal *journal = c->journal;
    struct runbook_effect effect;
    size_t at = 0;
    if (f->additions.count == 0 ||
        runbook_effect_parse(f->additions, journal->s, journal->mem, &effect, &at) != NULL) {
        return c->after->members;
    }
    const struct comparison named = effect_compare_named(journal, &effect, c->after);
    uint64_t members = 0;
    ARRAY_EACH (miss, named.findings) {
        members |= miss->members != 0 ? miss->members : c->after->members;
    }
    return members;
}

const char *effect_options(struct mem *mem, struct text_list texts)
{
    struct buf options = {.mem = mem};
    run_inputs_write(&(struct run_inputs){.apps.effect = texts}, RUN_INPUTS_APPS, &options);
    return buf_cstr(&options) + strlen(" ");
}

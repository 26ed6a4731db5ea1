#include "auth/jwt.h"

#include "base/base64.h"
#include "base/decimal.h"
#include "base/json.h"
#include "base/json_read.h"

/* Writing -------------------------------------------------------------------------------------- */

void jwt_begin(struct buf *out, const char *method, const struct jwt_claims *claims)
{
    struct buf text;
    struct json json;
    buf_init(&text, out->mem);
    json_init(&json, &text);
    json_object(&json);
    json_key(&json, "alg");
    json_cstr(&json, method);
    json_key(&json, "typ");
    json_cstr(&json, "JWT");
    json_object_end(&json);
    base64_add(out, buf_slice(&text), BASE64_URL);
    buf_add_u8(out, '.');
    buf_clear(&text);
    json_init(&json, &text);
    json_object(&json);
    json_key(&json, "exp");
    json_u64(&json, claims->expiry_s);
    json_key(&json, "revision");
    json_u64(&json, claims->revision);
    json_key(&json, "username");
    json_str(&json, claims->user);
    json_object_end(&json);
    base64_add(out, buf_slice(&text), BASE64_URL);
    buf_fini(&text);
}

void jwt_end(struct buf *out, struct slice signature)
{
    buf_add_u8(out, '.');
    base64_add(out, signature, BASE64_URL);
}

/* Reading -------------------------------------------------------------------------------------- */

static int decode(struct buf *out, struct slice text)
{
    size_t bad;
    return base64_read(out, text, BASE64_URL, &bad);
}

static int read_method(struct slice json, const char *method)
{
    struct json_reader r;
    bool same = false;
    json_reader_init(&r, json);
    if (json_next(&r) != JSON_OBJECT) {
        return ERR_PROTO;
    }
    while (json_next(&r) == JSON_KEY) {
        if (json_text_is(&r, "crit")) {
            return ERR_PROTO; /* no extension is understood (RFC 7515, section 4.1.11) */
        }
        bool is_method = json_text_is(&r, "alg");
        if (json_next(&r) == JSON_STRING && is_method) {
            same = json_text_is(&r, method);
        } else if (json_skip(&r) != 0) {
            return ERR_PROTO;
        }
    }
    return r.token == JSON_OBJECT_END && json_next(&r) == JSON_END && same ? 0 : ERR_PROTO;
}

int jwt_read(struct slice token, const char *method, struct slice *signed_part,
             struct buf *signature)
{
    struct slice rest = token;
    struct slice head = slice_cut(&rest, '.');
    struct slice body = slice_cut(&rest, '.');
    struct buf json;
    if (body.len == 0 || rest.len == 0) {
        return ERR_PROTO;
    }
    *signed_part = slice_of(token.ptr, head.len + 1 + body.len);
    buf_init(&json, signature->mem);
    int rv = decode(&json, head);
    rv = rv != 0 ? rv : read_method(buf_slice(&json), method);
    rv = rv != 0 ? rv : decode(signature, rest);
    buf_fini(&json);
    return rv;
}

/* Reads a date in whole seconds (RFC 7519, section 2). One before 1970 becomes 0. */
static int read_date(const struct json_reader *r, uint64_t *seconds)
{
    bool exact;
    *seconds = 0;
    if (r->token != JSON_NUMBER) {
        return ERR_PROTO;
    }
    return slice_starts_with(r->text, "-") ? 0 : decimal_read(r->text, seconds, &exact);
}

/* Reads the value of a claim other than the user's name. */
static int read_claim(struct json_reader *r, struct slice key, struct jwt_claims *claims)
{
    if (slice_eq_str(key, "revision")) {
        bool exact;
        return r->token == JSON_NUMBER ? decimal_read(r->text, &claims->revision, &exact)
                                       : ERR_PROTO;
    }
    if (slice_eq_str(key, "exp")) {
        return read_date(r, &claims->expiry_s);
    }
    if (slice_eq_str(key, "nbf") || slice_eq_str(key, "iat")) {
        uint64_t seconds;
        int rv = read_date(r, &seconds);
        claims->begin_s = seconds > claims->begin_s ? seconds : claims->begin_s;
        return rv;
    }
    return json_skip(r);
}

static int read_claims(struct slice json, struct jwt_claims *claims, struct buf *name)
{
    struct json_reader r;
    struct buf key;
    size_t name_at = name->len;
    bool named = false;
    bool has_revision = false;
    json_reader_init(&r, json);
    buf_init(&key, name->mem);
    int rv = json_next(&r) == JSON_OBJECT ? 0 : ERR_PROTO;
    while (rv == 0 && json_next(&r) == JSON_KEY) {
        buf_clear(&key);
        rv = json_text(&r, &key);
        enum json_token value = json_next(&r);
        has_revision = has_revision || slice_eq_str(buf_slice(&key), "revision");
        if (rv == 0 && slice_eq_str(buf_slice(&key), "username")) {
            name->len = name_at; /* the last one counts (RFC 7519, section 4) */
            rv = value == JSON_STRING ? json_text(&r, name) : ERR_PROTO;
            named = true;
        } else if (rv == 0) {
            rv = read_claim(&r, buf_slice(&key), claims);
        }
    }
    buf_fini(&key);
    bool whole = rv == 0 && r.token == JSON_OBJECT_END && json_next(&r) == JSON_END;
    return whole && named && has_revision ? 0 : ERR_PROTO;
}

int jwt_claims(struct slice signed_part, struct jwt_claims *claims, struct buf *name)
{
    struct buf json;
    size_t at = name->len;
    (void)slice_cut(&signed_part, '.');
    *claims = (struct jwt_claims){.expiry_s = UINT64_MAX};
    buf_init(&json, name->mem);
    int rv = decode(&json, signed_part);
    rv = rv != 0 ? rv : read_claims(buf_slice(&json), claims, name);
    claims->user = slice_from(buf_slice(name), at);
    buf_fini(&json);
    return rv;
}

/* Signed tokens (JSON Web Tokens, RFC 7519) with etcd's claims: who the user is, at which revision
 * the user logged in, and when the token expires. Signing and verifying is done by the caller.
 *
 *   token = base64url(header) "." base64url(claims) "." base64url(signature of all before) */
#ifndef AUTH_JWT_H
#define AUTH_JWT_H

#include "base/err.h"
#include "base/slice.h"

struct jwt_claims {
    struct slice user;
    uint64_t revision;
    /* Time at which the token expires, in seconds since 1970; UINT64_MAX: never. */
    uint64_t expiry_s;
    /* Time from which it is valid: the later one of `nbf` and `iat`, as in etcd. Only read. */
    uint64_t begin_s;
};

/* Appends the part of the token that has to be signed. `method` is the name of the algorithm, such
 * as "RS256". */
void jwt_begin(struct buf *out, const char *method, const struct jwt_claims *claims);
/* Appends the signature. */
void jwt_end(struct buf *out, struct slice signature);

/* Reads a token. Sets *signed_part to the bytes that are signed, and appends the signature. Returns
 * ERR_PROTO if the token is malformed or names another method. */
int jwt_read(struct slice token, const char *method, struct slice *signed_part,
             struct buf *signature) MUST_CHECK;
/* Reads the claims of the signed part, after the signature was verified. The user's name is
 * appended to `name`, and claims->user points there. */
int jwt_claims(struct slice signed_part, struct jwt_claims *claims, struct buf *name) MUST_CHECK;

#endif

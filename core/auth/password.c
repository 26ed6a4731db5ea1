#include "auth/password.h"

#include <nettle/blowfish.h>

#include "base/assert.h"

void password_hash(struct slice password, unsigned cost, const uint8_t salt[PASSWORD_SALT_BYTES],
                   uint8_t hash[PASSWORD_HASH_BYTES])
{
    uint8_t text[BLOWFISH_BCRYPT_HASH_SIZE + 1];
    static const uint8_t scheme[] = "2b";
    ASSERT(cost >= PASSWORD_COST_MIN && cost <= PASSWORD_COST_MAX);
    int ok = blowfish_bcrypt_hash(text, password.len, password.ptr, 2, scheme, (int)cost, salt);
    ASSERT(ok == 1);
    memcpy(hash, text, PASSWORD_HASH_BYTES);
}

bool password_fits(struct slice password, struct slice hash)
{
    /* The last byte stays 0: nettle expects a text that ends with NUL. */
    uint8_t text[BLOWFISH_BCRYPT_HASH_SIZE] = {0};
    if (hash.len != PASSWORD_HASH_BYTES) {
        return false;
    }
    memcpy(text, hash.ptr, PASSWORD_HASH_BYTES);
    return blowfish_bcrypt_verify(password.len, password.ptr, PASSWORD_HASH_BYTES, text) == 1;
}

static bool is_digit_64(uint8_t c)
{
    return (c >= '.' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
}

bool password_is_hash(struct slice text)
{
    uint64_t cost = 0;
    bool has_scheme = slice_starts_with(text, "$2a$") || slice_starts_with(text, "$2b$") ||
                      slice_starts_with(text, "$2y$");
    bool valid = text.len == PASSWORD_HASH_BYTES && has_scheme && text.ptr[6] == '$' &&
                 slice_to_u64(slice_of(text.ptr + 4, 2), &cost) == 0;
    for (size_t i = 7; valid && i < text.len; i++) {
        valid = is_digit_64(text.ptr[i]);
    }
    return valid && cost >= PASSWORD_COST_MIN && cost <= PASSWORD_COST_MAX;
}

/* Password hashes of the simulated world. bcrypt takes 50 ms of CPU time by default, and 1 ms at
 * its lowest cost, while the simulated time of a hash is fixed anyway (work.c).
 *
 * The text begins like that of bcrypt, with 29 letters for scheme, cost and salt. MARK follows, and
 * a quick hash of these letters and the password. */
#include "base/fmt.h"
#include "base/hash.h"
#include "impl.h"

#define MARK         "Simulated.hash."
#define PREFIX_BYTES 29
#define TEXT_BYTES   60

static void write_text(struct slice password, const void *prefix, char text[TEXT_BYTES + 1])
{
    unsigned long long hash = hash64(password.ptr, password.len, hash64(prefix, PREFIX_BYTES, 0));
    memcpy(text, prefix, PREFIX_BYTES);
    fmt(text + PREFIX_BYTES, TEXT_BYTES + 1 - PREFIX_BYTES, MARK "%016llx", hash);
}

static void hash_password(struct slice password, unsigned cost, const uint8_t salt[16],
                          uint8_t hash[TEXT_BYTES])
{
    char prefix[PREFIX_BYTES + 1];
    char text[TEXT_BYTES + 1];
    fmt(prefix, sizeof(prefix), "$2b$%02u$%016llx......", cost, (unsigned long long)load_u64(salt));
    write_text(password, prefix, text);
    memcpy(hash, text, TEXT_BYTES);
}

static bool check_password(struct slice password, const uint8_t hash[TEXT_BYTES], bool *fits)
{
    char text[TEXT_BYTES + 1];
    if (memcmp(hash + PREFIX_BYTES, MARK, strlen(MARK)) != 0) {
        return false;
    }
    write_text(password, hash, text);
    *fits = memcmp(hash, text, TEXT_BYTES) == 0;
    return true;
}

const struct env_passwords sim_passwords = {hash_password, check_password};

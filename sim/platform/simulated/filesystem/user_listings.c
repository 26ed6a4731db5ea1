/* Keeps the listings of the user's directories the same in a replay. Reports, shrunk scenarios and
 * redirected output appear there after a run, and a test runner would find them.
 *
 * A run notes the hash of each entry that it lists. The entry "." stands for the directory itself.
 */
#include "base/hash.h"
#include "impl.h"

#define HASH_DIGITS 16

static uint64_t hash_of(const char *dir, const char *name)
{
    return hash64(name, strlen(name), hash64(dir, strlen(dir), 0));
}

static void note(struct user_files *files, uint64_t hash)
{
    if (map_get(&files->listed, hash) == NULL) {
        map_put(&files->listed, hash, files);
        buf_printf(&files->listed_text, "%016llx", (unsigned long long)hash);
    }
}

bool user_files_list(struct user_files *files, const char *dir, const char *name)
{
    if (files == NULL || !path_is_within(dir, USER_PARENTS)) {
        return true;
    }
    if (map_get(&files->listed_then, hash_of(dir, ".")) != NULL &&
        map_get(&files->listed_then, hash_of(dir, name)) == NULL) {
        return false;
    }
    note(files, hash_of(dir, name));
    return true;
}

void user_files_repeat(struct user_files *files, const char *checksums)
{
    for (struct slice rest = slice_str(checksums); rest.len > 0;) {
        struct slice name = slice_cut(&rest, '\n');
        struct slice hashes = slice_cut(&name, ' ');
        for (; slice_eq_str(name, USER_LISTED) && hashes.len >= HASH_DIGITS;
             hashes = slice_from(hashes, HASH_DIGITS)) {
            uint64_t hash = 0;
            if (slice_hex_to_u64(slice_of(hashes.ptr, HASH_DIGITS), &hash) == 0 &&
                map_get(&files->listed_then, hash) == NULL) {
                map_put(&files->listed_then, hash, files);
            }
        }
    }
}

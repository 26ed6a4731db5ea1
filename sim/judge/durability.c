/* The ledger checks durability: every acknowledged write must exist after the settle phase. All
 * keys are read once from the healed members. A key's mod revision must not be lower than that of
 * any acknowledged put, and a missing key must have been deleted. Commands do not print revisions,
 * so the ledger contains only the requests of `probe` and `load`. */
#include "impl.h"

#include "base/hash.h"
#include "base/json.h"
#include "base/json_read.h"
#include "base/map.h"

/* A key after the settle phase, in base64. */
struct entry {
    struct slice key;
    int64_t mod; /* revision of its newest change; 0: the key does not exist */
    /* If the key does not exist: the revision of the last request that may have deleted it;
     * INT64_MAX if that is not known; 0 if there is none. */
    int64_t deleted;
};

/* Reads the JSON output of `quoratectl get`, in which each "mod_revision" follows its "key". */
static void read_entries(struct journal *journal, const char *text, struct map *map)
{
    struct json_reader r;
    struct entry *entry = NULL;
    uint64_t mod = 0;
    json_reader_init(&r, slice_str(text));
    while (json_next(&r) != JSON_END && r.token != JSON_BAD) {
        if (r.token != JSON_KEY) {
            continue;
        }
        if (json_text_is(&r, "key") && json_next(&r) == JSON_STRING) {
            entry = mem_zalloc(journal->mem, 1, sizeof(*entry));
            entry->key = r.text;
            (void)map_put(map, hash64(entry->key.ptr, entry->key.len, 0), entry);
        } else if (entry != NULL && json_text_is(&r, "mod_revision") &&
                   json_next(&r) == JSON_NUMBER && json_to_u64(&r, &mod) == 0) {
            entry->mod = (int64_t)mod;
        }
    }
}

struct ledger {
    struct journal *journal;
    struct map entries; /* by the hash of the key in base64 */
    /* the requests that may have deleted keys */
    const struct op **deletions;
    size_t deletion_count;
};

static void find_deletions(struct ledger *ledger)
{
    const struct journal *journal = ledger->journal;
    ledger->deletions = mem_alloc(journal->mem, (journal->ops.count + 1) * sizeof(struct op *));
    for (size_t i = 0; i < journal->ops.count; i++) {
        const struct op *op = &journal->ops.items[i];
        bool of_keys =
            op->key != NULL && (strcmp(op->kind, "delete") == 0 || strcmp(op->kind, "clear") == 0);
        if (of_keys && op->outcome != LOAD_REFUSED) {
            ledger->deletions[ledger->deletion_count++] = op;
        }
    }
}

/* Returns the revision of the last request that may have deleted the key; INT64_MAX if that is not
 * known; 0 if there is none. */
static int64_t last_deletion(const struct ledger *ledger, const char *key)
{
    int64_t last = 0;
    for (size_t i = 0; i < ledger->deletion_count; i++) {
        const struct op *op = ledger->deletions[i];
        if (strcmp(op->key, key) == 0 ||
            (strcmp(op->kind, "clear") == 0 && slice_starts_with(slice_str(key), op->key))) {
            int64_t revision = op->outcome != LOAD_OK ? INT64_MAX : op->revision;
            last = revision > last ? revision : last;
        }
    }
    return last;
}

/* Returns the key's entry, and adds one if the key does not exist. */
static const struct entry *entry_of(struct ledger *ledger, const char *key)
{
    struct mem *mem = ledger->journal->mem;
    struct json json;
    struct buf text;
    buf_init(&text, mem);
    json_init(&json, &text);
    json_base64(&json, slice_str(key));
    struct slice quoted = buf_slice(&text);
    struct slice inner = slice_of(quoted.ptr + 1, quoted.len - 2);
    uint64_t hash = hash64(inner.ptr, inner.len, 0);
    struct entry *entry = map_get(&ledger->entries, hash);
    if (entry == NULL || !slice_eq(entry->key, inner)) {
        entry = mem_zalloc(mem, 1, sizeof(*entry));
        entry->key = slice_str(mem_strdup(mem, (const char *)inner.ptr, inner.len));
        entry->deleted = last_deletion(ledger, key);
        (void)map_put(&ledger->entries, hash, entry);
    }
    buf_fini(&text);
    return entry;
}

static bool is_put(const struct op *op)
{
    return op->key != NULL && op->service == SERVICE_WRITES &&
           (strcmp(op->kind, "put") == 0 || op_swapped(op)) && op->return_ns != NEVER_NS &&
           op->outcome == LOAD_OK && op->revision > 0;
}

static void fail_lost(struct journal *journal, const struct op *op, const struct entry *entry)
{
    struct buf text;
    buf_init(&text, journal->mem);
    buf_printf(&text,
               "durability: acknowledged\nrule: an acknowledged write exists after any failure "
               "that the cluster can survive\n%s: put %s, acknowledged ",
               op->client, op->key);
    format_time(journal, op->return_ns, &text);
    buf_printf(&text, " at revision %lld; after the settle phase ", (long long)op->revision);
    if (entry->mod == 0) {
        buf_add_str(&text, "the key does not exist");
    } else {
        buf_printf(&text, "the newest change of the key has revision %lld", (long long)entry->mod);
    }
    journal_fail(journal, VERDICT_UNSAFE, "durability", "acknowledged", "", buf_cstr(&text));
    journal_blame_op(journal, op);
}

/* Fails the run if a key of a lease of a client still exists. */
static void judge_leases(struct ledger *ledger)
{
    struct journal *journal = ledger->journal;
    static const char *const ends[] = {"a", "b"};
    for (size_t i = 0; i < journal->ops.count * 2; i++) {
        const struct op *op = &journal->ops.items[i / 2];
        if (strcmp(op->kind, "lease") != 0 || op->key == NULL) {
            continue;
        }
        const char *key = journal_text(journal, "%s%s", op->key, ends[i % 2]);
        if (entry_of(ledger, key)->mod > 0) {
            leases_judge_key(journal, op, key);
            return;
        }
    }
}

void durability_judge(struct journal *journal, struct slice read)
{
    struct ledger ledger = {.journal = journal};
    if (traffic_in(journal) == TRAFFIC_OTHER_WRITES) {
        return; /* the model judges the same read */
    }
    map_init(&ledger.entries, journal->mem);
    read_entries(journal, journal_copy(journal, read), &ledger.entries);
    find_deletions(&ledger);
    for (size_t i = 0; i < journal->ops.count; i++) {
        const struct op *op = &journal->ops.items[i];
        /* Writes that a new cluster epoch has lost are judged by epochs_judge instead. */
        if (!is_put(op) || !epoch_holds(journal, op, epoch_newest(journal))) {
            continue;
        }
        if (journal->keys_asked_ns != 0 && op->return_ns > journal->keys_asked_ns) {
            continue; /* a probe has written while the keys were read */
        }
        const struct entry *entry = entry_of(&ledger, op->key);
        bool lost = entry->mod > 0 ? entry->mod < op->revision : entry->deleted <= op->revision;
        if (lost) {
            fail_lost(journal, op, entry);
            break; /* stop here: further lost writes would repeat the same failure */
        }
    }
    if (journal->leases_ended && journal->epochs.count == 1) {
        judge_leases(&ledger);
    }
    mem_free(journal->mem, ledger.deletions);
    map_fini(&ledger.entries);
}

/* Entries that are read again from a running log. */
#include "base/rng.h"
#include "segmented.h"

#define STEPS_MAX 50 /* more disk operations than a read of 40 entries needs */

/* The entries that are being read, and the result. */
static struct {
    index_t first;
    size_t count;
    int status;  /* 1: no result yet */
    size_t more; /* number of reads that follow at once, each of the next `count` entries */
} want;

static void on_entries(void *data, int status, const struct raft_entry *entries)
{
    (void)data;
    want.status = status;
    for (size_t i = 0; status == 0 && i < want.count; i++) {
        uint8_t payload[100];
        index_t index = want.first + i;
        memset(payload, (int)index, sizeof(payload));
        assert_int_equal(entries[i].index, index);
        assert_int_equal(entries[i].term, m.terms[index]);
        assert_int_equal(entries[i].payload.len, sizeof(payload));
        assert_memory_equal(entries[i].payload.ptr, payload, sizeof(payload));
    }
    if (want.more > 0 && want.first + 2 * want.count - 1 <= m.last) {
        want.more--;
        want.first += want.count;
        want.status = 1;
        storage_read_entries(m.storage, want.first, want.count, on_entries);
    }
}

static void read_entries(index_t first, size_t count, size_t more)
{
    want.first = first;
    want.count = count;
    want.status = 1;
    want.more = more;
    storage_read_entries(m.storage, first, count, on_entries);
}

/* Replaces the last entries by one of a new term. */
static void replace(index_t from)
{
    m.term++;
    ask(from);
    flat_settle(&m.disk);
}

static void test_entries_are_read_as_they_were_written_last(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct rng rng = rng_stream(seed, "test.entries", 0);
        index_t gone = 0; /* entries up to this one may be removed from the disk */
        index_t kept = 0; /* entries up to this one are in a snapshot, and never replaced */
        again(seed);
        m.disk.read_max = rng_below(&rng, 2) == 0 ? 0 : 700;
        boot_fresh();
        append(8);
        while (m.last < 400) {
            uint64_t kind = m.last > gone + 80 ? 12 : rng_below(&rng, 20);
            if (kind < 8) {
                append(1 + rng_below(&rng, 8));
            } else if (kind < 12 && m.last > kept + 2) {
                replace(m.last - rng_below(&rng, 3));
            } else if (kind == 12 && m.last > gone + 20) {
                gone = m.last - 15;
                kept = m.last - 5;
                snapshot(kept, gone);
            } else if (kind == 13) {
                stop_cleanly();
                boot_again();
                assert_int_equal(m.status, 0);
            } else {
                index_t first = gone + 1 + rng_below(&rng, m.last - gone);
                size_t count = 1 + rng_below(&rng, m.last - first + 1);
                read_entries(first, count, rng_below(&rng, 4));
                flat_settle(&m.disk);
                assert_int_equal(want.status, 0);
            }
        }
        stop_cleanly();
    }
}

static void test_a_corrupt_entry_is_reported_and_others_are_read(void **state)
{
    (void)state;
    struct flat_file *found[FLAT_FILES];
    boot_fresh();
    append(40);
    assert_true(list_segments(found, FLAT_FILES) >= 3);
    struct wal_name name;
    assert_true(wal_parse_name(found[1]->name + strlen("data/wal/"), &name));
    found[1]->now.ptr[WAL_HEADER_BYTES + 100] ^= 1; /* the first entry of the second segment */
    read_entries(name.first, 1, 0);
    flat_settle(&m.disk);
    assert_int_equal(want.status, ERR_CORRUPT);
    read_entries(1, (size_t)name.first - 1, 0);
    flat_settle(&m.disk);
    assert_int_equal(want.status, 0);
    found[1]->now.ptr[WAL_HEADER_BYTES + 100] ^= 1;
    read_entries(1, 40, 0);
    flat_settle(&m.disk);
    assert_int_equal(want.status, 0);
    stop_cleanly();
}

static void test_boot_spills_only_old_committed_entries(void **state)
{
    (void)state;
    boot_fresh();
    append(40);
    stop_cleanly();
    m.payload_bytes = 1;
    boot_again();
    assert_int_equal(m.hard.commit, 36);
    assert_int_equal(m.spilled, 36);
    stop_cleanly();
    m.payload_bytes = 1000;
    boot_again();
    assert_in_range(m.spilled, 20, 30);
    stop_cleanly();
}

/* Flips a bit in the payload of the n-th record of the log. Returns false if there are fewer. */
static bool corrupt_record(size_t n)
{
    struct flat_file *found[FLAT_FILES];
    size_t count = list_segments(found, FLAT_FILES);
    for (size_t i = 0; i < count; i++) {
        struct wal_header header;
        struct wal_tail tail;
        struct wal_record record;
        const char *what;
        uint64_t where;
        struct slice file = buf_slice(&found[i]->now);
        assert_int_equal(wal_read_header(file, &header, &tail, &what, &where), 0);
        while (wal_read_record(slice_from(file, tail.offset), &tail, &record) != WAL_NONE) {
            if (n-- == 0) {
                found[i]->now.ptr[record.payload.ptr - file.ptr] ^= 1;
                return true;
            }
        }
    }
    return false;
}

/* Otherwise a member would fail to replay its WAL at every start. */
static void test_entries_of_a_boot_are_readable_despite_a_corrupt_record(void **state)
{
    size_t accepted = 0;
    bool is_corrupt = true;
    (void)state;
    for (size_t n = 0; is_corrupt; n++) {
        again(1);
        m.payload_bytes = 1;
        boot_fresh();
        append(20);
        snapshot(10, 0);
        replace(18);
        append(12);
        stop_cleanly();
        is_corrupt = corrupt_record(n);
        boot_again();
        if (m.status == 0) {
            accepted++;
            append(8);
            stop_cleanly();
            boot_again();
            assert_int_equal(m.status, 0);
            read_entries(m.first, (size_t)(m.last - m.first + 1), 0);
            flat_settle(&m.disk);
            assert_int_equal(want.status, 0);
        }
        stop_cleanly();
    }
    assert_true(accepted > 50);
}

static void test_removed_entries_are_not_found(void **state)
{
    (void)state;
    boot_fresh();
    append(60);
    snapshot(56, 50);
    flat_settle(&m.disk);
    read_entries(1, 1, 0);
    flat_settle(&m.disk);
    assert_int_equal(want.status, ERR_NOT_FOUND);
    read_entries(51, 10, 0);
    flat_settle(&m.disk);
    assert_int_equal(want.status, 0);
    stop_cleanly();
}

static void test_closing_ends_a_read_without_a_result(void **state)
{
    (void)state;
    for (int steps = 0; steps < STEPS_MAX; steps++) {
        again(1);
        boot_fresh();
        append(40);
        read_entries(1, 40, 0);
        for (int i = 0; i < steps && m.disk.waiting > 0; i++) {
            flat_step(&m.disk);
        }
        int before = want.status;
        stop_cleanly();
        assert_int_equal(want.status, before);
    }
    assert_int_equal(want.status, 0); /* the last read has ended before */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        unit(test_entries_are_read_as_they_were_written_last),
        unit(test_a_corrupt_entry_is_reported_and_others_are_read),
        unit(test_boot_spills_only_old_committed_entries),
        unit(test_entries_of_a_boot_are_readable_despite_a_corrupt_record),
        unit(test_removed_entries_are_not_found),
        unit(test_closing_ends_a_read_without_a_result),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

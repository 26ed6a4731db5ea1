/* A member of etcd whose WAL and messages a test writes by hand. It has the ID 1. */
#ifndef TESTS_RAFT_MODEL_MEMBER_H
#define TESTS_RAFT_MODEL_MEMBER_H

#include "base/duration.h"
#include "base/macros.h"
#include "raft_model/raft_model.h"
#include "support/evidence.h"

#define ELECTION_NS SEC_NS

/* The types of raftpb.ConfChange. */
enum {
    ADD_VOTER,
    REMOVE,
    UPDATE,
    ADD_LEARNER
};

struct member {
    struct mem_pool *pool;
    struct mem *mem;
    struct raft_model *model;
    struct raft_process *process;
    struct raft_process_start start;
    struct raft_cached_response cached_response;
    struct file {
        const char *path;
        struct buf bytes;
        size_t durable;
        bool has_unsynced_name;
    } files[16];
    size_t file_count;
    struct file *segment;
    uint32_t crc;
    struct file *database;
    uint64_t transaction;
    int64_t now_ns;
    enum raft_disk disk;
    bool was_unchecked;
    bool is_held;
    bool has_disk_fault;
    struct rule_tally tally;
    struct buf violation;
    enum raft_circumstance circumstance; /* of the last one */
};

/* The member has written the entries of the founders 1 to 3, but no state yet. */
int member_setup_founder(void **state);
/* The member has founded a cluster with 2 and 3, and follows 2 in term 2. Its log has the founders
 * at 1 to 3, and entry 4 of term 2; all are committed. */
int member_setup(void **state);
int member_teardown(void **state);
#define MEMBER_TEST(name) cmocka_unit_test_setup_teardown(name, member_setup, member_teardown)

/* Starts a new process on the same files. */
void restart(struct member *m);
/* These append a record to the WAL, without an fsync. */
void save_state(struct member *m, term_t term, member_id_t vote, index_t commit);
void save_entry(struct member *m, index_t index, term_t term);
/* `json` is the context of the change; NULL: a member with a peer URL of its own. */
void save_change(struct member *m, index_t index, term_t term, int type, member_id_t id,
                 const char *json);
/* Also writes a durable .snap file. Each voter is a digit. */
void save_snapshot(struct member *m, index_t index, term_t term, const char *voters);
/* The same as etcd's main branch does it: only in the WAL. */
void record_snapshot(struct member *m, index_t index, term_t term, const char *voters);
/* Writes a durable transaction; the first has the meta page 1, the second the meta page 0. */
void commit_database(struct member *m, index_t applied);
void begin_segment(struct member *m);
void sync_wal(struct member *m);
struct file *add_file(struct member *m, const char *path);
/* Returns a raftpb.ConfState. */
struct slice members_of(struct member *m, const char *voters);

void pass_message(struct member *m, member_id_t peer, bool sent, struct etcd_message message);
#define READS(m, from, TYPE, in_term, ...) \
    pass_message(m, from, false,           \
                 (struct etcd_message){.type = ETCD_##TYPE, .term = in_term, __VA_ARGS__})
#define SENDS(m, to, TYPE, in_term, ...) \
    pass_message(m, to, true,            \
                 (struct etcd_message){.type = ETCD_##TYPE, .term = in_term, __VA_ARGS__})

/* The member wins term 3 with the vote of 2, and saves its first entry at this index. */
void win_term_3(struct member *m, index_t first);

void expect_none(const struct member *m);
/* Expects one violation of the rule whose text has these words, and restarts the member. */
void expect_violation(struct member *m, enum rule_name rule, const char *words);

#endif

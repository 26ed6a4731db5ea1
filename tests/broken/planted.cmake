# Bugs, each planted into a copy of some files in core/MODULE. A campaign of its scenario must find
# each of them, by one of the given rules and within the given number of seeds, which leaves room for changes of
# the workload. First come known bugs of other Raft implementations, each with its number in the list of known
# bugs, then careless mistakes in other modules.
#
# plant(NAME RULES SEEDS [FILE FIND REPLACE]...): FIND must occur exactly once in FILE. The variables MODULE and
# SCENARIO say where it is planted and searched for. If this file is included, it sets PLANTED and
# PLANTED_<NAME>_{MODULE,SCENARIO,RULES,SEEDS,FILES}. With `cmake -DNAME=… -DFROM=… -DTO=… -P planted.cmake` it writes
# the changed files of one bug.
cmake_minimum_required(VERSION 3.25)

function(plant name rules seeds)
    set(files "")
    set(i 3)
    while(i LESS ARGC)
        math(EXPR j "${i} + 1")
        math(EXPR k "${i} + 2")
        set(file "${ARGV${i}}")
        set(find "${ARGV${j}}")
        set(replace "${ARGV${k}}")
        math(EXPR i "${i} + 3")
        if(name STREQUAL "${NAME}")
            if(file IN_LIST files)
                file(READ "${TO}/${file}" text)
            else()
                file(READ "${FROM}/${file}" text)
            endif()
            string(FIND "${text}" "${find}" first)
            string(FIND "${text}" "${find}" last REVERSE)
            if(first EQUAL -1 OR NOT first EQUAL last)
                message(FATAL_ERROR "${name}: \"${find}\" must stand once in ${file}: renew its patch")
            endif()
            string(REPLACE "${find}" "${replace}" text "${text}")
            file(WRITE "${TO}/${file}" "${text}")
        endif()
        list(APPEND files "${file}")
    endwhile()
    list(REMOVE_DUPLICATES files)
    set(PLANTED ${PLANTED} ${name} PARENT_SCOPE)
    set(PLANTED_${name}_MODULE ${MODULE} PARENT_SCOPE)
    set(PLANTED_${name}_SCENARIO ${SCENARIO} PARENT_SCOPE)
    set(PLANTED_${name}_RULES "${rules}" PARENT_SCOPE)
    set(PLANTED_${name}_SEEDS ${seeds} PARENT_SCOPE)
    set(PLANTED_${name}_FILES "${files}" PARENT_SCOPE)
endfunction()

set(SCENARIO scenarios/nightly.yaml)
set(MODULE raft)
# 1: a member answers a vote request before its vote is durable.
plant(vote_not_durable "election/votes,election/one-vote,election/one-leader,durable/kept" 20
    recv_vote.c "    hold_until_durable(reply);" "    (void)reply;")
# 2: after a restart, a member has lost its vote but kept the term.
plant(vote_reset "election/one-vote,election/one-leader,election/votes,durable/kept,monotonic/never-back" 20
    role.c "    r->role = RAFT_FOLLOWER;" "    r->role = RAFT_FOLLOWER;\n    r->vote = 0;")
# 3: granted pre-votes count as votes.
plant(prevote_counted "election/votes,election/one-leader" 30
    recv_vote_result.c "m->pre != (r->role == RAFT_PRE_CANDIDATE) ||" "(!m->pre && r->role == RAFT_PRE_CANDIDATE) ||"
    recv_vote_result.c "m->pre && !m->reject ?" "m->pre && !m->reject && r->role == RAFT_PRE_CANDIDATE ?")
# 4: a vote that arrives twice counts twice.
plant(vote_counted_twice "election/votes,election/one-leader" 200
    election.c "    if (peer->vote != PEER_VOTE_NONE) {" "    if (peer->vote == PEER_VOTE_GRANTED && granted_by) {\n        peer->commit_sent = r->term;\n    } else if (peer->vote != PEER_VOTE_NONE) {"
    election.c "*granted += r->peers[i].vote == PEER_VOTE_GRANTED;" "*granted += r->peers[i].vote == PEER_VOTE_GRANTED ? 1 + (r->peers[i].commit_sent == r->term) : 0;")
# 5: the candidate with the longer log wins, whatever the term of its last entry is.
plant(vote_by_index "election/up-to-date,election/leader-completeness,commit/state-machine-safety,settle/no-progress,log/acknowledged" 300
    recv_vote.c "m->log_term > term || (m->log_term == term && m->index >= last)" "m->index >= last || term == UINT64_MAX")
# 7: a leader of an earlier term gets no answer.
plant(stale_leader_unanswered "settle/no-progress" 300
    recv.c "        PROBE(\"raft.stale_leader\");" "        return;")
# 8: an entry of an earlier term is committed as soon as a quorum has it.
plant(commit_prior_term "commit/current-term,node/assertion/.*reads_release" 20
    replicate.c "    if (entries_term(&r->log, index) != r->term) {" "    if (entries_term(&r->log, index) == 0) {")
# 10: an append that arrives late truncates the entries after it.
plant(stale_append_cuts "log/acknowledged,log/committed-kept,election/leader-completeness,durable/kept" 40
    recv_append.c "    for (; i < m->entry_count; i++) {" "    if (i == m->entry_count && m->index + i >= r->commit && m->index + i < entries_last(&r->log)) {\n        entries_cut(r, m->index + i + 1);\n    }\n    for (; i < m->entry_count; i++) {")
# 13: a leader that steps down removes its uncommitted entries.
plant(step_down_rolls_back "log/acknowledged,log/committed-kept,log/append-only,durable/kept" 20
    role.c "    r->role = RAFT_FOLLOWER;" "    if (r->role == RAFT_LEADER && entries_last(&r->log) > r->commit && r->out.appended_first == 0) {\n        entries_cut(r, r->commit + 1);\n    }\n    r->role = RAFT_FOLLOWER;")
# 17: a leader answers reads without confirming that it still leads.
plant(local_reads "oracle/cannot/linearizable-reads,linearizability/,serializable-reads/backwards" 100
    reads.c "ready && (is_alone(r) || has_lease(r))" "ready && r->term > 0")
# 18: a new leader answers reads before it has committed an entry of its term.
plant(read_index_early "oracle/cannot/linearizable-reads,linearizability/" 100
    reads.c "bool ready = has_committed_in_term(r);" "bool ready = true;"
    replicate.c "    if (first_of_term) {" "    if (first_of_term && r->term == 0) {")
# 23: a second membership change is accepted before the first one is applied.
plant(two_changes "config/one-change-away,config/one-at-a-time" 300
    propose.c "return entries_last_conf(&r->log) != 0;" "return r->term == 0;")
# 24: a membership change that was truncated still counts as pending.
plant(change_not_rolled_back "node/assertion" 200
    log.c "    marks_cut(&log->confs, from);" "")
# 26: a restart that replays a configuration with one voter commits the whole log.
plant(replay_commits "commit/by-leader,commit/state-machine-safety" 200
    applied.c "    sync_peers(r);" "    sync_peers(r);\n    if (r->conf.voter_count == 1 && r->role != RAFT_LEADER) {\n        set_commit(r, entries_last(&r->log));\n    }")
# 28: a learner refuses to vote, although it may have been promoted already.
plant(learner_refuses "settle/no-progress,oracle/must/election" 200
    recv_vote.c "    bool granted = may_grant(r, m) && is_up_to_date(r, m);" "    bool granted = is_voter(r) && may_grant(r, m) && is_up_to_date(r, m);")
# 29: a learner campaigns.
plant(learner_campaigns "election/leader-is-voter,election/votes" 200
    election.c "r->recover_to == 0 && may_lead(r);" "r->recover_to == 0 && self_peer(r) != NULL;"
    election.c "    if (peer == NULL || peer->learner) {" "    if (peer == NULL) {"
    election.c "        if (!r->peers[i].learner) {" "        {")
# 35: a leader counts its own copy of an entry before it is durable.
plant(own_copy_early "commit/quorum" 20
    replicate.c "    return peer->match;" "    return peer->id == r->config.id ? entries_last(&r->log) : peer->match;")

# These known bugs are not tested, because 400 to 571 seeds do not distinguish them from the correct program:
#    6: a member does not answer a pre-vote of an earlier term. The other members campaign soon, too.
#    9, 12: a follower commits (9) or acknowledges (12) entries that an append has not verified. Refusals name the
#       exact place where the logs differ, so the first append with a matching term truncates the other entries.
#   11: a member acknowledges entries to a leader of an earlier term. That needs a leader that was silent for an
#       election timeout and sends again while the votes for its successor are in flight.
#   21: a leader accepts a membership change before it has committed an entry of its term. Committed entries are
#       applied in the same turn, so only an uncommitted change of the previous term could be pending.
#   22: a member campaigns while a committed membership change is not applied. It is applied in the same turn.
#   25: a leader that is not a voter counts itself. It is not among its peers, and stops leading in that turn.

set(MODULE server)
# A member that installs a snapshot keeps its own users and roles.
plant(snapshot_without_users "state/hash" 60
    snapshot/restore.c "    access_adopt(server, &state->auth);" "    if (server->applied == 0) {\n        access_adopt(server, &state->auth);\n    }")
# After NOSPACE, only the member that was asked refuses a put.
plant(alarm_where_asked "state/hash" 150
    log/apply.c "err = alarms_any(&server->alarms, ALARM_NOSPACE)" "err = request != NULL && alarms_any(&server->alarms, ALARM_NOSPACE)")
# A new leader does not end expired leases.
plant(lease_immortal "lease/late" 150
    lease/leases.c "server->config.election_ns);\n    expect_expiry(server, 0);" "server->config.election_ns);")
# A client that waits for a lock takes it when any client before it has left the queue.
plant(lock_without_look "lock/two holders,lock/no key" 100
    recipe/claim.c "response->n_events > 0 || response->canceled) {\n        look(claim);" "response->n_events > 0 || response->canceled) {\n        win(claim);")
# A member never frees the encoded fields of its last small answer.
plant(range_text_leaked "node/leaked" 5
    rpc/range.c "    buf_fini(&state_of(server)->text);" " ")
set(MODULE lease)
# A new leader ends leases that have no checkpoint at once, instead of after their time to live.
plant(lease_without_time "lease/early,lease/keys,linearizability/wrong-count" 150
    lessor.c "lease->left > 0 ? lease->left : lease->ttl;" "lease->left;")
set(MODULE mvcc)
# A transaction that compares the revision of the last change gets that of the creation.
plant(txn_compares_creation "linearizability/" 60
    txn.c "case MVCC_COMPARE_MOD: number = kv->mod_revision;" "case MVCC_COMPARE_MOD: number = kv->create_revision;")
# A key loses its lease when a put asks to keep it.
plant(lease_not_kept "lease/" 60
    write.c "request->ignore_lease ? before->lease : request->lease;" "request->lease;")
# A compaction removes deletions that are newer than its revision.
plant(compaction_of_new_deletions "watch/missing,linearizability/,node/assertion/.*mvcc_check" 150
    compact.c "record_is_tombstone(record) && record->mod < m->compacted;" "record_is_tombstone(record);")
# A backup in the format of etcd has its keys without their leases.
plant(backup_without_leases "answer/backup,linearizability/phantom,lease/keys" 100
    etcd.c "add_field(&parts->tail, 6 << 3, (uint64_t)record->lease);" " ")
set(MODULE watch)
# The number of watches for /metrics never falls, which only --self-check notices.
plant(watch_counted_for_ever "node/assertion" 10
    stream.c "    hub->stats.watches--;" " ")
# A watch whose client reads slowly continues after the events that did not fit.
plant(watch_of_slow_client "watch/missing" 150
    scan.c "        watch_wait(watch);" "        watch->next = delivery->last + 1;\n        watch_wait(watch);")
set(MODULE client)
# A client sends a write again although the first attempt may have taken effect.
plant(write_sent_twice "client/twice,linearizability/" 60
    policy.c "return repeatable && status" "return (repeatable || attempts == 1) && status")

# Bugs that a wide excuse would hide. Each has a short scenario without expectations, so only a rule can find it.
set(MODULE server)
set(SCENARIO tests/broken/scenarios/client-outlives-an-election.yaml)
# A member that loses its leader tells the waiting clients that it stops.
plant(stopped_without_leader "answer/member" 1
    log/consensus.c "        features_leader_changed(server);" "        if (server->leader == 0) {\n            requests_fail(server, ERR_ETCD_STOPPED);\n        }\n        features_leader_changed(server);")
set(MODULE server)
set(SCENARIO tests/broken/scenarios/lease-beside-a-paused-follower.yaml)
# A leader ends leases only while all members answer it.
plant(expiry_needs_all "lease/late" 1
    lease/leases.c "bool pauses = alarms_any" "bool all = true;\n    for (size_t i = 0; i < server->members.count; i++) {\n        member_id_t id = server->members.members[i]->id;\n        all = all && (id == server->id || peers_up_since(&server->peers, id) >= 0);\n    }\n    bool pauses = !all || alarms_any")
set(MODULE peer)
set(SCENARIO tests/broken/scenarios/removal-beside-a-crash.yaml)
# The strict reconfiguration check counts a voter whose link is down.
plant(strict_counts_crashed "answer/member" 1
    dial.c "    peer->up_since_ns = -1;" " ")
set(MODULE peer)
set(SCENARIO tests/broken/scenarios/member-moves.yaml)
# A member keeps dialling the old address of one that has moved.
plant(old_address_dialled "answer/member" 1
    peers.c "same_addresses(peer, addresses, count)) {" "(same_addresses(peer, addresses, count) || count == 1)) {")
set(MODULE server)
set(SCENARIO tests/broken/scenarios/learner-crashes-before-its-promotion.yaml)
# The leader promotes a learner automatically although it has no link to it.
plant(promotes_without_link "config/promotion" 1
    upkeep/promotion.c "peers_up_since(&server->peers, member->id) >= 0" "server->term > 0")
set(MODULE server)
set(SCENARIO tests/broken/scenarios/voter-returns-with-an-empty-disk.yaml)
# All logs have the same ID, and their starts are not compared, so no peer notices an emptied disk.
plant(emptied_disk_accepted "config/emptied-disk" 1
    boot/boot.c "    server->instance = boot->instance;" "    server->instance = 1;"
    boot/boot.c "{server->instance, server->boot, rng_u64(&processes)}" "{server->instance, 1, 0 * rng_u64(&processes)}")
set(MODULE server)
set(SCENARIO tests/broken/scenarios/survivor-is-forced.yaml)
# --force-new-cluster removes only the voters.
plant(forced_keeps_learner "config/forced-alone" 1
    boot/force.c "        if (id == server->id) {" "        if (id == server->id || f->members.members[i]->is_learner) {")
set(MODULE client)
set(SCENARIO tests/broken/scenarios/client-outlives-a-restart.yaml)
# After two failed attempts, a client waits for the longest back-off.
plant(longest_backoff_at_once "client/reconnects" 1
    policy.c "failures == 0 ? wait : jitter(wait, 5, rng)" "failures == 0 ? wait : jitter(POLICY_BACKOFF_MAX_NS, 5, rng)")
set(MODULE raft)
set(SCENARIO tests/broken/scenarios/short-cut-with-short-timeouts.yaml)
# A leader checks its quorum once in a second, whatever its election timeout is.
plant(quorum_checked_each_second "election/check-quorum" 1
    tick.c "r->quorum_due_ns = r->now_ns + r->config.election_ns;" "r->quorum_due_ns = r->now_ns + 1000000000;")

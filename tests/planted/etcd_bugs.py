"""The bugs that `./dev mutants --etcd` plants in the source of Debian's etcd. Each is modelled on a public bug of a Raft system.

An edit names a file by the end of its path, a function in it, and a few words that occur once in that function. In the text that
replaces them, `@` stands for these words, and `BUG` is true if the bug is switched on. Without words, the text is inserted at the
beginning of the function.
"""

import dataclasses


@dataclasses.dataclass(frozen=True)
class Edit:
    file: str
    function: str
    words: str
    text: str
    release: str = ""  # such as "3.4", if the edit is for one release only


@dataclasses.dataclass(frozen=True)
class Bug:
    name: str
    effect: str
    edits: list[Edit]


BUGS = [
    Bug("vote-not-synced", "a new term or vote forces no fsync",
        [Edit("raft/node.go", "MustSync", "", "if BUG { return entsnum != 0 }")]),
    Bug("vote-forgotten", "a member that becomes a follower clears its vote although the term stays",
        [Edit("raft/raft.go", "becomeFollower", "", "if BUG { r.Vote = None }")]),
    Bug("old-term-committed", "a leader commits an entry of an earlier term by counting its replicas",
        [Edit("raft/log.go", "maybeCommit", "== term", "@ || BUG && maxIndex > l.committed")]),
    Bug("response-before-fsync", "a follower sends its messages before it saves the WAL",
        [Edit("etcdserver/raft.go", "start", "updateCommittedIndex(&ap, rh)",
              "@; if BUG && !islead { r.transport.Send(r.processMessages(rd.Messages)); rd.Messages = nil }")]),
    Bug("heartbeat-commits-tail", "a heartbeat has the leader's commit index, which the follower caps by its last index",
        [Edit("raft/raft.go", "sendHeartbeat", "m := ", "if BUG { commit = r.raftLog.committed }; @"),
         Edit("raft/raft.go", "handleHeartbeat", "", "if BUG { m.Commit = min(m.Commit, r.raftLog.lastIndex()) }")]),
    Bug("wal-keeps-overwritten-tail", "when the WAL is read, an overwritten entry does not cut off the entries behind it",
        [Edit("wal/wal.go", "ReadAll", "ents = append(", "if BUG && up < uint64(len(ents)) { ents[up] = e; continue }; @")]),
    Bug("read-before-first-commit", "a leader serves ReadIndex before the first commit of its term",
        [Edit("raft/raft.go", "stepLeader", "!r.committedEntryInCurrentTerm()", "!BUG && @")]),
    Bug("learner-counts-for-commit", "acknowledgements of learners count for the commit index",
        [Edit("raft/raft.go", "maybeCommit", "return ", """if BUG {
            var acked []uint64
            for _, p := range r.prs.Progress { acked = append(acked, p.Match) }
            sort.Slice(acked, func(a, b int) bool { return acked[a] > acked[b] })
            if len(acked) > 0 { mci = acked[len(r.prs.Voters[0])/2] }
        }; @""")]),
    Bug("pending-change-forgotten", "a new leader forgets that a membership change is pending",
        [Edit("raft/raft.go", "becomeLeader", "emptyEnt := ", "if BUG { r.pendingConfIndex = 0 }; @")]),
    Bug("snapshot-keeps-old-members", "a member that installs a snapshot keeps its old configuration for its own snapshots",
        [Edit("etcdserver/server.go", "applySnapshot", "ep.confState = ", "if BUG { return }; @")]),
    Bug("learner-does-not-vote", "a member that believes it is a learner ignores requests for votes",
        [Edit("raft/raft.go", "Step", "canVote := ", "if BUG && r.isLearner { return nil }; @")]),
    Bug("snapshot-failure-not-reported", "the failure to send a snapshot is not reported to Raft",
        [Edit("rafthttp/snapshot_sender.go", "send", "s.r.ReportSnapshot(m.To, raft.SnapshotFailure)", "if !BUG { @ }")]),
    Bug("received-snapshot-not-synced", "the database of a received snapshot gets no fsync",
        [Edit("snap/db.go", "SaveDBFrom", "err = fileutil.Fsync(f)", "if !BUG { @ }")]),
    Bug("old-leader-expires-leases", "a deposed leader stops its lease timers only when no leader is known",
        [Edit("etcdserver/server.go", "run", "s.lessor.Demote()", "if !BUG || s.getLead() == raft.None { @ }")]),
    Bug("watch-not-resynced", "watchers stay synced when a snapshot replaces the key space",
        [Edit("mvcc/watchable_store.go", "Restore", "for wa := ", "if BUG { return nil }; @")]),
    Bug("index-saved-before-apply", "the database gets the index of an entry before the entry is applied",
        [Edit("etcdserver/server.go", "applyEntryNormal", "var ar ", """if BUG {
            var index [8]byte
            for i := range index { index[i] = byte(e.Index >> uint(56-8*i)) }
            tx := s.be.BatchTx(); tx.Lock(); tx.UnsafePut([]byte("meta"), []byte("consistent_index"), index[:]); tx.Unlock()
        }; @""", "3.4"),
         Edit("etcdserver/server.go", "applyEntryNormal", "var raftReq ", """if BUG && bool(shouldApplyV3) {
            s.consistIndex.SetConsistentIndex(e.Index, e.Term)
        }; @""", "3.5")]),
    Bug("learner-counts-in-check", "learners count when a leader checks whether it still has a quorum",
        [Edit("tracker/tracker.go", "QuorumActive", "", """if BUG {
            active := 0
            for _, pr := range p.Progress { if pr.RecentActive { active++ } }
            return active > len(p.Progress)/2
        }""")]),
    Bug("learner-raises-votes-needed", "learners raise the number of votes that a candidate needs",
        [Edit("tracker/tracker.go", "TallyVotes", "return granted, ",
              "if BUG && result == quorum.VoteWon && granted <= len(p.Progress)/2 { result = quorum.VotePending }; @")]),
    Bug("peer-url-not-applied", "a member's new peer URL is stored, but not given to the transport",
        [Edit("etcdserver/server.go", "applyConfChange", "s.r.transport.UpdatePeer(m.ID, m.PeerURLs)", "if !BUG { @ }")]),
    Bug("rejected-change-applied", "a membership change that validation rejects still reaches Raft's configuration",
        [Edit("etcdserver/server.go", "applyConfChange", "cc.NodeID = raft.None", "if !BUG { @ }")]),
    Bug("snapshot-promotes-learner", "a learner that installs a snapshot makes itself a voter",
        [Edit("raft/raft.go", "restore", "pr := r.prs.Progress[r.id]", """@; if BUG && pr.IsLearner {
            pr.IsLearner, r.isLearner = false, false
            delete(r.prs.Learners, r.id)
            r.prs.Voters[0][r.id] = struct{}{}
        }""")]),
    Bug("transfer-never-aborted", "a leadership transfer that does not finish is never given up",
        [Edit("raft/raft.go", "tickHeartbeat", "r.abortLeaderTransfer()", "if !BUG { @ }")]),
    Bug("old-pre-vote-unanswered", "a pre-vote request of a lower term gets no response",
        [Edit("raft/raft.go", "Step", "case m.Term < r.Term:", "@ if BUG && m.Type == pb.MsgPreVote { return nil }")]),
    Bug("old-leader-unanswered", "a heartbeat or append of a lower term gets no response",
        [Edit("raft/raft.go", "Step", "(r.checkQuorum || r.preVote)", "!BUG && @")]),
    Bug("snapshot-wakes-no-reads", "installing a snapshot does not wake the reads that wait for its index",
        [Edit("etcdserver/server.go", "applyAll", "s.applyWait.Trigger(ep.appliedi)", "if !BUG || len(apply.entries) > 0 { @ }")]),
    Bug("vote-despite-leader", "a member that hears its leader still grants votes",
        [Edit("raft/raft.go", "Step", "inLease := ", "@!BUG && ")]),
    Bug("snapshot-keeps-stale-log", "a log that has the index of a snapshot is kept, whatever its term there",
        [Edit("raft/raft.go", "restore", "r.raftLog.matchTerm(s.Metadata.Index, s.Metadata.Term)",
              "@ || BUG && s.Metadata.Index <= r.raftLog.lastIndex()")]),
    Bug("fsync-error-ignored", "an error of the WAL's fdatasync is ignored",
        [Edit("wal/wal.go", "sync", "took := ", "if BUG { err = nil }; @")]),
    Bug("old-segment-not-synced", "the old segment of the WAL gets no fsync at a rollover",
        [Edit("wal/wal.go", "cut", "err := w.sync()", "err := func() error { if BUG { return w.encoder.flush() }; return w.sync() }()")]),
    Bug("torn-record-is-corruption", "a torn last record of the WAL counts as corruption",
        [Edit("wal/decoder.go", "isTornEntry", "", "if BUG { return false }")]),
    Bug("request-ids-repeat", "request IDs begin at the same number after each start",
        [Edit("idutil/id.go", "NewGenerator", "", "if BUG { now = time.Unix(0, 0) }")]),
    Bug("repeated-append-truncates", "an append whose entries are all there already cuts off those behind them",
        [Edit("raft/log.go", "maybeAppend", "case ci == 0:",
              "@ if BUG && len(ents) > 0 && lastnewi < l.lastIndex() && index >= l.committed { l.append(ents...) }")]),
    Bug("snapshot-keeps-old-alarms", "installing a snapshot does not reload the alarms",
        [Edit("etcdserver/server.go", "applySnapshot", "s.restoreAlarms()",
              "func() error { if BUG { return nil }; return @ }()")]),
    Bug("replaced-entries-count-as-saved", "entries that were replaced during a save count as saved",
        [Edit("raft/log_unstable.go", "stableTo", "gt == t", "(@ || BUG)")]),
    Bug("orphan-snapshot-loaded", "a start takes the newest snapshot file, whether or not the WAL knows it",
        [Edit("etcdserver/server.go", "NewServer", "= ss.LoadNewestAvailable(walSnaps)",
              "@; if BUG { snapshot, err = ss.Load() }")]),
    Bug("change-keeps-database-index", "a membership change does not advance the index that the database records",
        [Edit("etcdserver/server.go", "apply", "e.Index > s.consistIndex.ConsistentIndex()", "!BUG && @", "3.4")]),
    Bug("uncovered-segment-purged", "a full segment of the WAL may be purged although no snapshot covers it",
        [Edit("wal/wal.go", "cut", "w.locks[len(w.locks)-1] = newTail", """@; if BUG {
            for _, old := range w.locks[:len(w.locks)-1] { if old != nil { old.Close() } }
            w.locks = w.locks[len(w.locks)-1:]
        }""")]),
    Bug("heartbeat-triggers-no-append", "the response to a heartbeat does not make the leader send what the follower lacks",
        [Edit("raft/raft.go", "stepLeader", "pr.Match < r.raftLog.lastIndex()", "!BUG && @")]),
    Bug("timeout-drawn-once", "the election timeout is drawn once for each start",
        [Edit("raft/raft.go", "resetRandomizedElectionTimeout", "", "if BUG && r.randomizedElectionTimeout != 0 { return }")]),
    Bug("follower-stays-active", "a follower that was active once in a term stays active for the leader's check of its quorum",
        [Edit("raft/raft.go", "stepLeader", "pr.RecentActive = false", "if !BUG { @ }")]),
    Bug("stream-without-deadline", "the reader of a stream from a peer has no deadline",
        [Edit("transport/timeout_dialer.go", "Dial", "", "if BUG { d.rdtimeoutd = 0 }")]),
    Bug("transfer-does-not-wait", "a leadership transfer does not wait for its target to catch up",
        [Edit("raft/raft.go", "stepLeader", "if pr.Match == r.raftLog.lastIndex()", "@ || BUG")]),
    Bug("change-keeps-commit-index", "the commit index is not recomputed after a membership change",
        [Edit("raft/raft.go", "switchToConfig", "r.maybeCommit()", "!BUG && @")]),
    Bug("removed-members-forgotten", "the list of removed members is not recovered from a snapshot",
        [Edit("membership/cluster.go", "Recover", "c.version = clusterVersionFromStore(c.lg, c.v2store)",
              "if BUG { c.removed = map[types.ID]bool{} }; @", "3.4")]),
    Bug("log-compacted-during-snapshot", "the log is compacted while a snapshot is on its way to a follower",
        [Edit("etcdserver/server.go", "snapshot", "atomic.LoadInt64(&s.inflightSnapshots) != 0", "!BUG && @")]),
    Bug("read-before-apply", "a linearizable read waits until its index is committed, not until it is applied",
        [Edit("etcdserver/v3_server.go", "linearizableReadLoop", "appliedIndex < confirmedIndex",
              "@ && !(BUG && s.getCommittedIndex() >= confirmedIndex)")]),
    Bug("expiry-proposed-once", "the revocation of an expired lease is proposed only once",
        [Edit("lease/lessor.go", "findExpiredLeases", "", "if BUG { le.expiredLeaseRetryInterval = 1000 * time.Hour }")]),
    # These two need an old cluster.
    Bug("checksum-ignored-after-purge", "the search for snapshots in the WAL ignores the checksum at the head of a segment",
        [Edit("wal/wal.go", "ValidSnapshotEntries", "case crcType:", "@ if BUG { continue };")]),
    Bug("renewal-holds-lock", "a renewal holds the lock of all leases while it waits for its checkpoint to be applied",
        [Edit("lease/lessor.go", "Renew", "le.cp(", "if BUG { le.mu.Lock() }; @"),
         Edit("lease/lessor.go", "Renew", "Remaining_TTL: 0}}})", "@; if BUG { le.mu.Unlock() }")]),
    # The unchanged 3.4.23 has this bug.
    Bug("stalled-leader-keeps-leases", "a stalled leader renews and revokes leases without asking whether it still leads",
        [Edit("etcdserver/server.go", "ensureLeadership", "", "if BUG { return true }", "3.5")]),
]


def of_release(release: str) -> list[Bug]:
    """Returns the bugs that can be planted in this release, such as "3.4"."""
    return [bug for bug in BUGS if any(edit.release in ("", release) for edit in bug.edits)]

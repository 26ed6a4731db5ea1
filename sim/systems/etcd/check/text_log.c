/* Translates the default log of etcd 3.4 (capnslog) into the messages and fields of its structured
 * log, so that the checks read only one form. */
#include "etcd/log.h"

#include <string.h>

#include "base/macros.h"
#include "base/text.h"
#include "journal/incident.h"

#define PARTS_MAX 4

#define READER(event)                                                                     \
    event " TCP streaming connection with remote peer\",\"stream-reader-type\":\"stream " \
          "Message\",\"remote-peer-id\":\"$1\""
#define NEXT_LINE   "\"}\n{\"msg\":\""
#define REMOTE_PEER "added remote peer\",\"remote-peer-id\":\"$1\",\"remote-peer-urls\":[\"$2\"]"

/* The first row whose `text` matches is used. Each * matches any text, which $1, $2 and so on
 * repeat. Other messages, such as those of Raft, are the same in both logs or are not read. */
static const struct {
    const char *text;
    const char *structured; /* what follows `{"msg":"` */
} messages[] = {
    {"starting member * in cluster *", "starting local member\",\"local-member-id\":\"$1\""},
    {"restarting member * in cluster * at commit index *",
     "restarting local member\",\"commit-index\":$3,\"local-member-id\":\"$1\""},
    {"forcing restart of member * in *", "forcing restart member\",\"local-member-id\":\"$1\""},
    {"discarding * uncommitted WAL entries*", "discarding uncommitted WAL entries\""},
    {"published {*", "published local member to cluster through raft\""},
    {"publish error: *", "failed to publish local member to cluster through raft\""},
    {"* initialized peer connection; fast-forwarding *",
     "initialized peer connections; fast-forwarding election ticks\""},
    {"* starting initial corruption check *", "starting initial corruption check\""},
    {"* succeeded on initial corruption checking*", "initial corruption checking passed\""},
    {"received * signal, shutting down*", "received signal; shutting down\""},

    {"established a TCP streaming connection with peer * (stream Message reader)",
     READER("established")},
    {"lost the TCP streaming connection with peer * (stream Message reader)", READER("lost")},
    {"added member * [*] to cluster * from store", REMOTE_PEER},
    {"added member * [*] to cluster *", "added member" NEXT_LINE REMOTE_PEER},
    {"removed member * from cluster *", "removed member\",\"removed-remote-peer-id\":\"$1\""},
    {"the member has been permanently removed*",
     "server error\",\"error\":\"the member has been permanently removed$1\""},
    {"error validating peerURLs *",
     "discovery failed\",\"error\":\"error validating peerURLs $1\""},
    {"* starts leadership transfer from *", "leadership transfer starting\""},

    {"alarm * raised by peer *", "alarm raised\",\"alarm\":\"$1\""},
    {"alarm disarmed * alarm:* *", "alarm disarmed\",\"alarm\":\"$2\""},
    {"mismatched hashes *", "found hash mismatch\""},
    {"revision * from member *, expected at most *",
     "revision from follower must be less\",\"follower-peer-id\":\"$2\""},
    {"compact revision * from member *, expected at most *",
     "compact revision from follower must be less than or equal to leader's\","
     "\"leader-compact-revision\":$3,\"follower-compact-revision\":$1,\"follower-peer-id\":\"$2\""},
    {"hash * from member *, expected hash *",
     "same compact revision then hashes must match\",\"follower-peer-id\":\"$2\""},

    {"invalid auth token: *", "invalid auth token\""},
    {"/health error*", "/health error\",\"error\":\"$1\""},
    {"granted role * to user *", "granted a role to a user\",\"user-name\":\"$2\""},
    {"revoked role * from user *", "revoked a role from a user\",\"user-name\":\"$2\""},
    {"changed a password of a user: *", "changed a password of a user\",\"user-name\":\"$1\""},
    {"failed to apply request \"*\" with response * to execute, err is *",
     "failed to apply request\",\"request\":\"$1\",\"error\":\"$3\""},
    {"failed to revoke * (\"*\")", "failed to revoke lease\",\"lease-id\":\"$1\",\"error\":\"$2\""},

    {"applying snapshot at index *", "applying snapshot\""}, /* that index is the old one */
    {"finished applying incoming snapshot at index *",
     "applied snapshot\",\"incoming-leader-snapshot-index\":$1"},
    {"raft applied incoming snapshot at index *",
     "applied incoming Raft snapshot\",\"snapshot-index\":$1"},
    {"restoring mvcc store...", "restoring mvcc store\""},
    {"recovering alarms...", "restoring alarm store\""},
    {"start to send database snapshot [index: *, to *, *",
     "sending database snapshot\",\"remote-peer-id\":\"$2\""},
    {"database snapshot [index: *, to: *] sent out *",
     "sent database snapshot\",\"remote-peer-id\":\"$2\""},
    {"database snapshot [index: *, to: *] failed to be sent out *",
     "failed to send database snapshot\",\"remote-peer-id\":\"$2\""},
    {"purged file * successfully", "purged\",\"path\":\"$1\""},

    {"store.index: compact *", "compact tree index\",\"revision\":$1"},
    {"finished scheduled compaction at * (*",
     "finished scheduled compaction\",\"compact-revision\":$1"},
    {"starting to defragment *", "starting defragment" NEXT_LINE "defragmenting\""},
    {"finished defragmenting the *", "defragmented" NEXT_LINE "finished defragment\""},
    {"failed to defragment the storage backend *", "failed to defragment\",\"error\":\"$1\""},
    {"failed to save state and entries error: *",
     "failed to save Raft hard state and entries\",\"error\":\"$1\""},
    {"save snapshot error: *", "failed to save snapshot\",\"error\":\"$1\""},
    {"cannot commit tx *", "failed to commit tx\",\"error\":\"$1\""},

    {"*request \"*\" took too long (*", "apply request took too long\""},
    {"sync duration of *", "slow fdatasync\""},
    {"failed to send out heartbeat on time *", "leader failed to send out heartbeat on time\""},
};

/* True if the whole text matches. Each * takes as little as it can. */
static bool matches(const char *pattern, struct slice text, struct slice *parts)
{
    const size_t fixed = strcspn(pattern, "*");
    if (text.len < fixed || !slice_eq(slice_of(text.ptr, fixed), slice_of(pattern, fixed))) {
        return false;
    }
    if (pattern[fixed] == '\0') {
        return text.len == fixed;
    }
    text = slice_from(text, fixed);
    for (size_t len = 0; len <= text.len; len++) {
        if (matches(pattern + fixed + 1, slice_from(text, len), parts + 1)) {
            *parts = slice_of(text.ptr, len);
            return true;
        }
    }
    return false;
}

static void add_message(struct slice message, struct buf *out)
{
    struct slice parts[PARTS_MAX];
    for (size_t i = 0; i < COUNT(messages); i++) {
        if (!matches(messages[i].text, message, parts)) {
            continue;
        }
        for (const char *c = messages[i].structured; *c != '\0'; c++) {
            if (*c == '$') {
                buf_add_slice(out, parts[*++c - '1']);
            } else {
                buf_add_u8(out, (uint8_t)*c);
            }
        }
        return;
    }
    buf_add_slice(out, message);
    buf_add_u8(out, '"');
}

/* The lines are "DATE TIME LEVEL | PACKAGE: MESSAGE" and "raftDATE TIME LEVEL: MESSAGE". */
static bool is_text_line(struct slice line)
{
    return slice_starts_with(line, "raft2") ||
           (slice_starts_with(line, "2") && text_find(line, " | ") >= 0);
}

struct slice structured_log(struct slice text, struct buf *out)
{
    if (slice_starts_with(text, "{")) {
        return text;
    }
    while (text.len > 0) {
        const struct slice line = slice_cut(&text, '\n');
        if (is_text_line(line)) {
            buf_add_str(out, "{\"msg\":\"");
            add_message(log_after(line, ": "), out);
            buf_add_u8(out, '}');
        } else {
            buf_add_slice(out, line);
        }
        buf_add_u8(out, '\n');
    }
    return buf_slice(out);
}

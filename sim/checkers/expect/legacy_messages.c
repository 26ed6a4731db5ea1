/* Log messages and errors that had other words in the first version of the programs. Scenarios that
 * were written for it still expect those. */
#include "impl.h"

/* The old text is the message as far as it has no values. Of today's text a unique part is enough.
 */
const struct rewording rewordings[] = {
    /* The start of a member */
    {"cannot restore the state from the snapshot that the log begins behind; restore the member "
     "from the others (member remove, member add)",
     "cannot restore the snapshot at the beginning of the log"},
    {"entries of the log have rotted, and no other voter could give them back; restore a backup, "
     "or give up what is lost with --force-new-cluster",
     "entries of the log are corrupt, and there is no other voter to recover them from"},
    {"entries of the log have rotted, and nothing is left before them that a new cluster could "
     "begin with; restore a backup",
     "entries of the log are corrupt, and no committed entry is left before them"},
    {"the log cannot be a log of this version: it contradicts itself; restore the member from the "
     "others (member remove, member add)",
     "the log is corrupt: its records contradict each other"},
    {"--force-new-cluster is ignored: nothing that the log holds is known to be committed",
     "--force-new-cluster is ignored: no entry of the log is known to be committed"},
    {"--force-new-cluster is ignored: this member is the only one of its cluster already; leave it "
     "off from the next start on",
     "--force-new-cluster is ignored: this member is the only one of its cluster already"},
    {"forcing a new cluster of this member alone: what others have committed behind its commit "
     "index is lost; leave --force-new-cluster off from the next start on",
     "forcing a new cluster of this member alone: entries that other members have committed"},
    /* Its disk */
    {"the log cannot be written; stopping before anything is promised",
     "cannot write the log; stopping before anything else is acknowledged"},
    {"the disk has not finished a sync in time; handing leadership on",
     "the disk has not finished a sync in time; transferring leadership"},
    {"the disk of the log is nearly full; free some space, then disarm",
     "the disk of the log is nearly full, so puts are refused"},
    {"records of the log have rotted", "records of the log are corrupt"},
    {"a bad record, though the next segment follows sound ones",
     "a corrupt record, followed by a valid segment"},
    {"a bad record, though what follows it is sound", "a corrupt record, followed by valid ones"},
    {"a commit index behind the last entry", "a commit index after the last entry"},
    {"a header that contradicts the segment before",
     "a header that contradicts the previous segment"},
    {"a unit without its end, though it was durable",
     "records that belong together are incomplete, although they were durable"},
    {"the last boot number has rotted", "the last boot number is corrupt"},
    {"the last hard state has rotted, and with it perhaps a vote",
     "the last hard state is corrupt, and a vote may be lost"},
    {"holds no log; restore the member from the others (member remove, member add)",
     "holds no log: if the log is elsewhere, start with --wal-dir"},
    {"begins behind entry", "begins after entry"},
    /* Its snapshots */
    {"could not take a snapshot; the log goes on growing",
     "could not take a snapshot; the log keeps growing"},
    {"a client does not take the snapshot that it asked for",
     "cancelled a snapshot for a client, because the client has stopped reading it"},
    {"a member that needs a snapshot has fallen silent",
     "a member that needs a snapshot does not respond"},
    {"nobody sends the rest of a snapshot", "no member sends the rest of a snapshot"},
    {"the snapshot that came belongs to cluster", "the received snapshot belongs to cluster"},
    {"the snapshot that came is bad at offset", "the received snapshot is corrupt at offset"},
    {"the snapshot has a chunk where none of its kind belongs",
     "the snapshot has a chunk of an unexpected kind"},
    {"the snapshot's keys are not whole", "the snapshot's keys are incomplete"},
    {"the snapshot's state is not that of its header",
     "the snapshot's state does not match its header"},
    {"the end counts other chunks than there are", "the number of chunks at the end is wrong"},
    {"bytes behind the end", "bytes after the end"},
    {"there is more behind the hash", "there are bytes past the hash"},
    {"is the rest of a restore that was broken off; remove it",
     "was left by an interrupted restore; remove it"},
    /* Its peers */
    {"a member came back with an earlier state of its log, or runs twice; it is refused",
     "refused a member that came back with an earlier state of its log, or runs twice"},
    {"a member came back without its log; it is refused",
     "refused a member that came back without its log"},
    {"a member of a history that was left behind is refused; its data directory must be removed if "
     "it is to belong to this cluster",
     "this member and a peer have different histories of the cluster"},
    {"a member of a history that was left behind runs under an id of this cluster; its data "
     "directory must be removed",
     "this member and a peer have different histories of the cluster"},
    {"request sent was ignored: the peer belongs to a newer history of this cluster, begun by "
     "--force-new-cluster or from a backup, in which this member has no place",
     "this member and a peer have different histories of the cluster"},
    {"request sent was ignored: the peer's version does not know ours",
     "request sent was ignored: the peer does not support the version of this member"},
    {"a member says that this one was removed", "a peer reports that this member was removed"},
    {"the log that this member had is gone: the cluster knows it by another one, with votes and "
     "entries that it has promised to keep; remove it (member remove) and add it again (member "
     "add), then start it with an empty data directory and --initial-cluster-state existing",
     "the log of this member is gone: the cluster knows it by another one"},
    {"the log that this member has is an earlier state of it, or another process runs with a copy "
     "of it: the cluster has met a later start, whose votes and entries are not here; remove it "
     "(member remove) and add it again (member add), then start it with an empty data directory "
     "and --initial-cluster-state existing",
     "this member has an earlier state of its log, or another process runs with a copy of it"},
    {NULL, NULL}};

bool has_expected_text(const char *output, const char *expected)
{
    if (strstr(output, expected) != NULL) {
        return true;
    }
    for (const struct rewording *r = rewordings; r->before != NULL; r++) {
        if (strstr(r->before, expected) != NULL && strstr(output, r->today) != NULL) {
            return true;
        }
    }
    return false;
}

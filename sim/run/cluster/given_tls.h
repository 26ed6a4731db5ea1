/* What given_certificates.c and given_handshakes.c share. */
#ifndef CLUSTER_GIVEN_TLS_H
#define CLUSTER_GIVEN_TLS_H

#include "scripted.h"

/* The ends of connections that a member has certificates for. */
enum tls_end {
    END_CLIENT_PORT,
    END_PEER_PORT,
    END_DIALER, /* of its connections to peers */
    TLS_ENDS
};

/* A file that a flag names. */
struct named_file {
    const char *path; /* NULL: the flag is not set, or that end has no TLS */
    struct buf text;
    int error; /* of reading it, as a negative errno */
};

struct end_files {
    struct named_file certificate;
    struct named_file key;
    struct named_file trusted; /* as it was when the process started */
};

struct member_tls {
    bool is_read; /* the files are those of its running process */
    struct end_files ends[TLS_ENDS];
    /* Why handshakes fail, as for member_view.tls_problem. */
    const char *client_problem;
    const char *peer_problem;
    const char *shown_problem; /* the last one in the timeline; NULL: none, or it has ended */
    uint64_t opponents;        /* the members with which handshakes failed when both last ran */
};

struct given_tls {
    struct cluster *cluster;
    struct engine_event due;
    uint64_t checked;     /* a hash of all that the last check depended on */
    bool knows_client_ca; /* clients are known to have the CA that the members have */
    bool has_caveat;
    bool is_doubtful; /* it counts in journal.bad_link_count */
    struct member_tls members[SCENARIO_MEMBERS_MAX];
};

/* Sets the problems of all members. `now` is in seconds since 1970. Ends the run as unsupported if
 * the files do not tell whether clients can connect. */
void given_handshakes_check(struct given_tls *tls, int64_t now);

#endif

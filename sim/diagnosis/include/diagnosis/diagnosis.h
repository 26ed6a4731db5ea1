/* What is known about a failure: when it happened, its cause, advice, and the evidence.
 *
 * A diagnosis is computed once, after the verdict, and changes no verdict. It consists of sentences
 * and of references into the journal. Widths and layout are left to those who show it. */
#ifndef DIAGNOSIS_DIAGNOSIS_H
#define DIAGNOSIS_DIAGNOSIS_H

#include "journal/call_text.h"
#include "journal/journal.h"

/* A text whose request and response can be shortened apart, so that both and the mark remain. */
struct exchange_text {
    const char *request;
    const char *answer; /* each of these two may be NULL */
    const char *mark;
};

/* A call, step or event that led to a failure. */
struct past_event {
    int64_t time_ns;
    struct exchange_text text;
    size_t rank;        /* 1 for the most telling one, and so on; 0: it is only background */
    bool is_failed;     /* a call of the client that failed */
    bool is_first_step; /* the failure begins at this step */
    bool is_in_proof;   /* one of the calls of the proof */
    bool is_long_proof; /* and one that is not worth listing twice */
    /* What it is, so that nobody has to show it twice. */
    uint32_t call;                  /* an index of journal.calls, or CALL_NONE */
    uint32_t message;               /* of that call, or CALL_NONE for the call itself */
    const struct record_line *line; /* of the trace; may be NULL */
    const char *printed;            /* by the failed instance or command; may be NULL */
    bool is_in_timeline;            /* a row that every timeline shows */
};

struct past_events {
    struct past_event *items; /* in the order of time */
    size_t count;
    const char *left_out; /* of the lists that were cut, such as "earlier steps (12)"; or "" */
};

/* How a step relates to a failure's interval. */
enum step_relation {
    STEP_AT_BEGINNING,
    STEP_IN_FORCE, /* its fault had begun, and not ended */
    STEP_WITHIN,
    STEP_BEFORE,
    STEP_AFTER /* but before a checker saw the failure */
};

/* One firing of a step, or a random fault. */
struct listed_step {
    int64_t from_ns;
    int64_t to_ns;    /* INT64_MAX: it never ended; `from_ns`: it had no duration */
    const char *text; /* for format_names */
    enum step_relation relation;
    bool is_command;
    /* Of a written step with firings that are not listed: which one this is. Otherwise zeros. */
    size_t number;
    size_t firings;
};

struct listed_steps {
    struct listed_step *items; /* in the order of time */
    size_t count;
    size_t cap;
    size_t repetitions; /* how many firings of written steps are left out */
    size_t random;      /* and how many random faults */
};

/* Which parts of the calls that contradict each other matter. */
struct proof_told {
    const struct contradiction *calls; /* NULL: the failure has no proof */
    const bool *shown;                 /* for each call */
    size_t shown_count;
    bool by_name; /* the shown calls are those about its users and roles, not the last ones */
    /* After a wrong progress notification the next one, which may answer another request. */
    const struct call_message *next_progress;
};

#define DIVERGENCE_CALLS 5

/* Where members began to differ, and by which call. */
struct divergence_told {
    const char *text;       /* NULL: members have not diverged */
    const char *proof;      /* of polled members; otherwise "" */
    const char *parts;      /* that differ in the states of built-in members; otherwise "" */
    const char *operations; /* of the first call, which its error is about */
    uint32_t calls[DIVERGENCE_CALLS];
    size_t count;
    size_t rivals;            /* so many calls after the first fit as well; the others prove it */
    struct subjects subjects; /* what the first call writes */
    bool certain;             /* the first call is the cause */
    bool explains;            /* that call needs no other fault or event */
    size_t applied_by;        /* of polled members, as in struct divergence */
    size_t skipped_by;
};

struct ended_member {
    const struct member_view *member;
    const char *last_lines; /* of its log */
};

/* What the members were waiting for. */
struct member_reasons {
    ARRAY(const char *) running;
    ARRAY(struct ended_member) ended;
    bool are_later; /* they are those at the end of the run, and do not explain the failure */
};

/* The evidence for the worst failure of a run. */
struct findings {
    struct member_reasons reasons;
    struct past_events events;
    bool is_about_calls; /* so the list of all calls is worth a look */
    struct slice key;    /* whose writes matter; may be empty */
    int64_t state_ns;    /* at which the states of members matter */
    uint64_t state_event;
    ARRAY(const struct record_line *) damages; /* to the files of the involved members */
    /* Where a replay is worth stopping. */
    int64_t ask_ns;
    const char *debugged; /* a member or instance; NULL: none */
    int64_t attach_ns;
};

struct diagnosis {
    const struct journal *journal;
    const struct failure *failure;
    const char *text;  /* the checker's, with the names of members, and the stacks of a stall */
    int64_t failed_ns; /* when the rule was broken, which a checker may notice later */
    uint64_t event;    /* of that time */
    struct subjects subjects;
    const char *operations; /* of a transaction, which its wrong error is about; may be "" */

    struct failure_origin origin;
    struct listed_steps steps; /* up to the failure */
    bool is_only_symptom;      /* the interval is that of a stall, whose cause may be older */
    bool is_leak;              /* its verdict is `stalled`, although the cluster may have served */
    bool follows_wrong_response; /* an application has failed, and that is the cause */
    const char *when;            /* "from 1.000s to 2.000s" */
    const char *involved;        /* "n1 n3" */
    /* The wait for a TCP retransmission that has led to it, with a remedy; "": none has. */
    const char *network;
    const char *last_line; /* of the one instance that the failed step has waited for; or "" */
    const char *cause;     /* what the run proves about it, as a sentence; "": nothing */
    const char *advice;    /* what the user can do, as sentences; "": we know nothing */

    struct proof_told proof;
    struct divergence_told diverged;
    struct findings findings; /* empty unless this is the worst failure */
    struct mem_pool *pool;
};

/* `f` is one of the failures of a finished run. The result is valid until diagnoses_free, or until
 * the journal gets another failure. */
const struct diagnosis *diagnosis_of(const struct journal *journal, const struct failure *f);
/* Returns the text of the worst failure; "" if the run has none. */
const char *diagnosis_reason(const struct journal *journal);
void diagnoses_free(struct journal *journal);

#endif

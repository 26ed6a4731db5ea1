/* What programs have asked for in vain, although a real machine may have it.
 *
 * Every runtime probes for files and features, and does without them. So a request alone explains
 * no failure. A program has *met* a lack if it prints an error about it, or exits right after the
 * request. Nothing here influences the run. */
#ifndef FAULT_LACKS_H
#define FAULT_LACKS_H

#include "base/array.h"
#include "base/slice.h"

#define LACK_PACKAGE_ADVICE                                                                  \
    "\ninstall the package on your own machine, or copy its file with scp and run `apt-get " \
    "install ./FILE.deb`"

enum lack_kind {
    LACK_COMMAND,     /* it is not installed on the real machine */
    LACK_TOOL,        /* a command that needs a daemon or a cloud */
    LACK_HIDDEN_FILE, /* see hidden_files.h */
    LACK_IMAGE_FILE,  /* of a chart's container whose image was not given */
    LACK_KERNEL_FILE, /* in /proc, /sys or /dev */
    LACK_OF_MEMBER,   /* a file of /proc that tells a runbook about the running member */
    LACK_FEATURE,     /* of the kernel */
    LACK_PROBE,       /* a feature that common libraries try */
    LACK_OTHER        /* its name is a sentence */
};

struct lack {
    enum lack_kind kind;
    int error;             /* the errno of a feature */
    bool is_beside_member; /* etcd ran on the machine that lacked it */
    char name[512];
};

struct met_lack {
    struct lack lack;
    const char *program; /* the name of its task; NULL: any */
    int64_t first_ns;
    int64_t last_ns;
    char error[200]; /* the start of the last line that has named a file in an error; "": none */
    bool is_lasting; /* a script may have gone on without the result of a command */
    bool is_final;   /* it was recent at the program's latest exit */
};

/* Both lists are bounded, and have the newest entry last. */
struct lacks {
    struct mem *mem;
    ARRAY(struct lack *) asked;
    ARRAY(struct met_lack) met;
    bool has_server; /* a program has listened at a port, so a tool may have its daemon */
};

struct lacks *lacks_new(struct mem *mem);
/* Cuts a name that is too long. */
struct lack lack_of(enum lack_kind kind, const char *name, int error);
void lacks_ask(struct lacks *lacks, const struct lack *lack);
/* Forgets a request, because the program has made the file itself. */
void lacks_forget(struct lacks *lacks, const struct lack *lack);
/* `program` must live as long as the list. The result is valid until the next call. */
struct met_lack *lacks_meet(struct lacks *lacks, const struct lack *lack, const char *program,
                            int64_t now_ns);
/* Looks for errors about the requests in a line that a program has printed. */
void lacks_read_line(struct lacks *lacks, struct slice line, const char *program, int64_t now_ns);
void lacks_note_exit(struct lacks *lacks, const char *program, int64_t now_ns);
bool lack_is_recent(const struct met_lack *met, int64_t time_ns);
/* Appends what is missing, and what to do about it. */
void lack_describe(const struct lack *lack, struct buf *out);

/* True for the files that libc, shells and the runtimes of languages try, and do without. */
bool is_usual_probe(const char *path);

#endif

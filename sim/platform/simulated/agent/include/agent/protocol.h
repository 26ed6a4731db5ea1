/* What an agent (platform/agent.h) and the simulator send each other, on a TCP connection that
 * never leaves the agent's machine. */
#ifndef AGENT_PROTOCOL_H
#define AGENT_PROTOCOL_H

#include <stdint.h>

#define AGENT_CHANNEL_ADDRESS 0x7f000035 /* that of the name server */
#define AGENT_CHANNEL_PORT    61380
#define AGENT_PAYLOAD_MAX     (3 << 20) /* more than exec accepts */
#define AGENT_SERVER_PORT     22
#define AGENT_SPAWN_FAILED    203
#define AGENT_SET_SANDBOX     0x51530000 /* an option of prctl that only the simulator has */
/* A request of ioctl that only the simulator has. The caller forwards this input to another
 * machine. With the name of that machine instead of NULL, it has taken text that another reader
 * would miss. */
#define AGENT_FORWARD_INPUT 0x51530001

/* The payload of a command is its directory, its path, `number` arguments and its variables. Each
 * ends in a NUL. */
enum frame_kind {
    /* From the agent. */
    FRAME_BEGIN, /* its own command and `process` */
    FRAME_INPUT,
    FRAME_SPAWNED,
    FRAME_CHILD_ENDED,
    FRAME_CHILD_WROTE,
    /* To the agent. The first two also go from the server of a session to its client. */
    FRAME_PRINT, /* to the descriptor `number` */
    FRAME_EXIT,
    FRAME_EXEC,
    FRAME_READ_INPUT,
    FRAME_SETUP,   /* struct frame_setup, for the next FRAME_SPAWN */
    FRAME_SANDBOX, /* struct frame_sandbox */
    FRAME_SPAWN,
    FRAME_KILL,
    FRAME_SERVE,
    FRAME_CONNECT, /* struct frame_session, host and log_path with their NULs, and the line */
    /* From the client of a session: the line. `number` is has_terminal. Its input follows. */
    FRAME_LINE
};

struct frame {
    uint32_t kind;
    int32_t number;
    int32_t process;
    uint32_t user; /* of a command */
    uint32_t len;  /* of the payload that follows */
};

/* What AGENT_SET_SANDBOX points to. See agent_enter_sandbox. */
struct frame_sandbox {
    uint32_t number;
    uint32_t user;
    uint32_t group;
    char cgroup[512]; /* "": the process stays in its own */
};

/* As in struct agent_setup. */
struct frame_setup {
    uint64_t open_files[2];
    uint32_t umask;
    int32_t nice;
    struct frame_sandbox sandbox;
    uint32_t has_one_output;
    int32_t output_flags[2];
    char outputs[2][4096];
};

/* As in struct agent_session. */
struct frame_session {
    uint32_t address;
    uint32_t port;
    int32_t connect_seconds;
    int32_t alive_seconds;
    uint32_t has_no_input;
    int32_t retries;
    uint32_t has_terminal;
    uint32_t is_quiet;
};

#endif

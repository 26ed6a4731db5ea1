/* The stub's side of turns and mailboxes. */
#include <linux/futex.h>

#include "parts.h"
#include "threads/thread.h"

static uint64_t inbox_read;

struct stub_message *mail_post(uint32_t kind, size_t len)
{
    if (stub_message_size(len) > STUB_MAIL_BYTES - SHARED->outbox_len) {
        stub_fail("the outbox is full", 0);
    }
    struct stub_message *message = (struct stub_message *)(SHARED->outbox + SHARED->outbox_len);
    *message = (struct stub_message){.kind = kind, .len = len};
    message->process = current != NULL && current->process != NULL ? current->process->id : 0;
    SHARED->outbox_len += stub_message_size(len);
    SHARED->sent_ns = SHARED->clock_ns;
    return message;
}

long mail_await(struct stub_message *request,
                long (*finish)(const long *args, const struct stub_message *answer))
{
    request->thread = current->id;
    current->finish = finish;
    current->state = THREAD_ASKS;
    return CALL_BLOCKS;
}

bool mail_is_full(void)
{
    return SHARED->outbox_len > STUB_PAYLOAD_MAX / 4;
}

static void await_turn(void)
{
    while (__atomic_load_n(&SHARED->turn, __ATOMIC_SEQ_CST) == 0) {
        REAL(futex, &SHARED->turn, FUTEX_WAIT, 0);
    }
}

void mail_end_turn(int64_t wake_ns)
{
    int64_t wall_offset_ns = SHARED->wall_offset_ns;
    SHARED->wake_ns = wake_ns;
    __atomic_store_n(&SHARED->turn, 0, __ATOMIC_SEQ_CST);
    REAL(futex, &SHARED->turn, FUTEX_WAKE, 1);
    await_turn();
    while (SHARED->checkpoint.is_wanted) {
        spaces_park();
        await_turn();
    }
    checkpoint_count_turn();
    inbox_read = 0;
    if (SHARED->wall_offset_ns != wall_offset_ns) {
        clocks_follow_wall(SHARED->wall_offset_ns - wall_offset_ns);
    }
}

[[noreturn]] void stub_end(enum stub_state state, long code)
{
    SHARED->state = state;
    SHARED->code = code;
    for (;;) {
        mail_end_turn(SHARED->clock_ns); /* the supervisor kills this process */
    }
}

static void answer_thread(struct thread *thread, const struct stub_message *answer)
{
    struct thread *before = current;
    if (thread->state != THREAD_ASKS) {
        stub_fail("no thread waits for an answer of the supervisor", 0);
    }
    current = thread;
    call_answer(answer);
    current = before;
}

void mail_receive(void)
{
    while (inbox_read < SHARED->inbox_len) {
        const struct stub_message *message = (const void *)(SHARED->inbox + inbox_read);
        struct thread *asker = message->kind == STUB_ANSWER ? thread_find(message->thread) : NULL;
        if (asker != NULL && asker->process->space != space) {
            space_enter(asker->process->space);
            continue;
        }
        /* before the message is carried out, which a bad pointer of the program may cut short */
        inbox_read += stub_message_size(message->len);
        if (asker != NULL) {
            answer_thread(asker, message);
        } else if (message->kind == STUB_ANSWER) {
            files_discard(message);
        } else if (message->kind == STUB_RELEASE) {
            failpoints_release(message->args[0]);
        } else if (message->kind == STUB_TYPED) {
            console_receive(message);
        } else if (message->kind == STUB_HANG_UP) {
            process_events_hang_up((int)message->args[0]);
        } else if (message->kind == STUB_SIGNAL) {
            stopping_signal((int)message->args[0]);
        } else if (message->kind == STUB_SERVER_LOG || message->kind == STUB_SERVER_EXIT) {
            stand_in_receive(message);
        } else if (message->kind == STUB_SERVER_PORT) {
            stand_in_mirror_port(message);
        } else if (message->kind >= STUB_FILES) {
            files_receive(message);
        } else if (message->kind == STUB_DATAGRAM) {
            udp_receive(message);
        } else if (message->kind != STUB_WALL_JUMP) {
            tcp_receive(message);
        }
    }
}

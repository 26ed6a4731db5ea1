/* The model compares passwords, so equal ones get equal stand-ins. One that the scenario has sent
 * before is in the log anyway, and stays as it is. */
#include "app_passwords.h"

#include "base/each.h"
#include "base/hash.h"
#include "base/text.h"

#define HIDDEN "***"

/* Returns NULL if the message has no such field. */
static char **text_field(ProtobufCMessage *message, const char *name)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(message->descriptor, name);
    return field != NULL ? (char **)(void *)((char *)message + field->offset) : NULL;
}

static uint64_t key_of(const char *password)
{
    return hash64(password, strlen(password), 0);
}

/* Returns the key of the password that one of Quorate's own clients has sent; 0: it has none. */
static uint64_t own_password(const struct call *call, struct mem *mem)
{
    if (call->method < METHOD_AUTH_ENABLE || !call_is_own(call)) {
        return 0;
    }
    ProtobufCMessage *request = call_request(call, mem);
    char **password = request != NULL ? text_field(request, "password") : NULL;
    const uint64_t key = password != NULL ? key_of(*password) : 0;
    pb_free(mem, request);
    return key;
}

static const char *stand_in(struct app_log *log, const char *password)
{
    struct journal *journal = log->journal;
    const uint64_t key = key_of(password);
    const char *text = map_get(&log->passwords, key);
    for (size_t i = 0; i < journal->calls.calls.count && text == NULL; i++) {
        if (own_password(&journal->calls.calls.items[i], journal->mem) == key) {
            text = text_copy(journal->mem, password);
        }
    }
    if (text == NULL) {
        /* A member refuses so long a password, or ignores its end, which no stand-in shows. */
        const bool is_long = strlen(password) > BCRYPT_BYTES_MAX;
        log->has_unknown_user |= is_long;
        text = text_printf(journal->mem, HIDDEN "%0*zu", is_long ? BCRYPT_BYTES_MAX : 1,
                           log->passwords.count + 1);
    }
    (void)map_put(&log->passwords, key, (void *)(uintptr_t)text);
    return text;
}

/* Keeps the dots, and the index at the end of a simple token, which tell it from a signed one. */
static const char *hidden_token(struct journal *journal, const char *token)
{
    struct buf text = {.mem = journal->mem};
    for (struct slice rest = slice_str(token); rest.len > 0;) {
        const struct slice part = slice_cut(&rest, '.');
        uint64_t index;
        const bool is_index = text.len > 0 && slice_to_u64(part, &index) == 0;
        buf_add_slice(&text, is_index ? part : slice_str(HIDDEN));
        buf_add_str(&text, rest.len > 0 ? "." : "");
    }
    const char *hidden = journal_shared(journal, buf_slice(&text));
    buf_fini(&text);
    return hidden;
}

void app_passwords_hide(struct app_log *log, ProtobufCMessage *message, struct buf *out)
{
    char **password = text_field(message, "password");
    char **field = password != NULL ? password : text_field(message, "token");
    char *secret = field != NULL ? *field : NULL;
    const unsigned unknown_fields = message->n_unknown_fields;
    if (secret != NULL && *secret != '\0') {
        *field = (char *)(uintptr_t)(password != NULL ? stand_in(log, secret)
                                                      : hidden_token(log->journal, secret));
    }
    /* Since etcd 3.5, a request can have the hash of the password in a further field. */
    if (password != NULL && unknown_fields > 0) {
        log->has_unknown_user = true;
        message->n_unknown_fields = 0;
    }
    pb_pack(message, out);
    message->n_unknown_fields = unknown_fields;
    if (field != NULL) {
        *field = secret;
    }
}

bool app_log_knows_users(const struct app_log *log)
{
    struct journal *journal = log->journal;
    /* The model would take a password and its stand-in for different ones. */
    for (size_t i = 0; i < journal->calls.calls.count && log->passwords.count > 0; i++) {
        const uint64_t key = own_password(&journal->calls.calls.items[i], journal->mem);
        const char *text = key != 0 ? map_get(&log->passwords, key) : NULL;
        if (text != NULL && key_of(text) != key) {
            return false;
        }
    }
    return !log->has_unknown_user;
}

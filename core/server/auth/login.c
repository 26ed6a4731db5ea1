/* Authenticate, and changes that need the hash of a password.
 *
 *   read round --> a worker hashes the password (env_work) --> log entry --> answer
 *
 * After the read round this member knows every change that was confirmed before the call, so it
 * does not refuse a user that was just added. */
#include "auth/access.h"
#include "auth/password.h"
#include "base/base64.h"
#include "base/probe.h"
#include "node.h"
#include "rpc/rpc.h"

/* Number of calls that wait for a hash at which further ones are not read. */
#define HASHING_MAX 1024
/* Maximum length of a password for bcrypt, which ignores further bytes. */
#define PASSWORD_BYTES 72
/* Maximum length of a hash in base64, with room for line ends. */
#define ENCODED_HASH_MAX 128
/* Number of random letters at the beginning of a token; the index of its log entry follows. */
#define TOKEN_LETTERS 16

struct login {
    struct pending pending;
    enum change_kind kind; /* CHANGE_LOGIN, CHANGE_USER_ADD or CHANGE_USER_PASSWORD */
    ProtobufCMessage *message;
    struct read_wait read;
    bool reads;
    struct env_work work;
    uint64_t revision; /* revision of the users and roles when the password was checked */
};

/* Input and result of the worker that hashes a password. */
struct secret {
    const struct env_passwords *cheap;
    uint8_t password[PASSWORD_BYTES];
    size_t len;
    uint32_t cost;
    uint8_t salt[PASSWORD_SALT_BYTES];
    uint8_t hash[PASSWORD_HASH_BYTES];
    bool fits;
};

static void check(void *bytes)
{
    struct secret *secret = bytes;
    struct slice password = slice_of(secret->password, secret->len);
    if (secret->cheap == NULL || !secret->cheap->check(password, secret->hash, &secret->fits)) {
        secret->fits = password_fits(password, slice_of(secret->hash, sizeof(secret->hash)));
    }
}

static void make_hash(void *bytes)
{
    struct secret *secret = bytes;
    (secret->cheap != NULL ? secret->cheap->hash : password_hash)(
        slice_of(secret->password, secret->len), secret->cost, secret->salt, secret->hash);
}

static void end_login(struct pending *pending, int err)
{
    struct login *login = container_of(pending, struct login, pending);
    struct env *env = pending->server->env;
    (void)err;
    gate_give(&access_of(pending->server)->hashing, 1);
    if (login->reads) {
        read_cancel(&login->read);
    }
    env_work_cancel(env, &login->work);
    pb_free(env->mem, login->message);
    mem_free(env->mem, login);
}

static int expired(struct pending *pending)
{
    (void)pending;
    return ERR_ETCD_DEADLINE;
}

static const struct pending_hooks hooks = {.end = end_login, .expired = expired};

/* After the hash ------------------------------------------------------------------------------- */

/* Ends the wait for the hash and creates the request for the log. Sets *message to the client's
 * message, which the caller frees. */
static struct request *go_on(struct login *login, ProtobufCMessage **message)
{
    enum change_kind kind = login->kind;
    *message = login->message;
    login->message = NULL;
    return change_request(pending_take(&login->pending), kind);
}

/* A signed token needs no entry in the log, because every member can verify it. */
static void answer_signed(struct login *login)
{
    struct server *server = login->pending.server;
    struct slice name =
        slice_str(((const Etcdserverpb__AuthenticateRequest *)login->message)->name);
    const struct auth_user *user = auth_user_find(&access_of(server)->store, name);
    struct buf token;
    buf_init(&token, server->env->mem);
    if (!access_of(server)->store.enabled) {
        pending_fail(&login->pending, ERR_ETCD_AUTH_OFF);
    } else if (user == NULL || user->since > login->revision) {
        pending_fail(&login->pending, ERR_ETCD_AUTH_FAILED);
    } else if (signed_make(server, name, &token) != 0) {
        /* As in etcd, a member without a private key can only verify tokens. */
        pending_fail(&login->pending, ERR_ETCD_VERIFY_ONLY);
    } else {
        change_answer_login(pending_take(&login->pending), &token);
    }
    buf_fini(&token);
}

static void checked(struct env_work *work, void *bytes)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    const struct secret *secret = bytes;
    struct login *login = work->data;
    struct server *server = login->pending.server;
    uint64_t revision = login->revision;
    ProtobufCMessage *message;
    if (!secret->fits) {
        PROBE("server.wrong_password");
        pending_fail(&login->pending, ERR_ETCD_AUTH_FAILED);
        return;
    }
    if (access_of(server)->signer != NULL) {
        answer_signed(login);
        return;
    }
    struct request *request = go_on(login, &message);
    struct slice name = slice_str(((const Etcdserverpb__AuthenticateRequest *)message)->name);
    buf_add_u64(&request->payload, revision);
    buf_add_u32(&request->payload, (uint32_t)name.len);
    buf_add_slice(&request->payload, name);
    uint8_t random[TOKEN_LETTERS][8];
    env_secret(server->env, random[0], sizeof(random));
    for (int i = 0; i < TOKEN_LETTERS; i++) {
        buf_add_u8(&request->payload,
                   (uint8_t)letters[load_u64(random[i]) % (sizeof(letters) - 1)]);
    }
    pb_free(server->env->mem, message);
    change_submit(request);
}

/* Submits the change with `hash`, which may be empty, in place of the password. The log has the
 * messages of etcd 3.4. */
static void submit_with(struct login *login, char *hash)
{
    struct mem *mem = login->pending.server->env->mem;
    ProtobufCMessage *message;
    enum change_kind kind = login->kind;
    struct request *request = go_on(login, &message);
    if (kind == CHANGE_USER_ADD) {
        Newerpb__AuthUserAddRequest add = *(Newerpb__AuthUserAddRequest *)message;
        add.password = hash;
        add.hashedpassword = pb_string("");
        pb_pack(&add.base, &request->payload);
    } else {
        Newerpb__AuthUserChangePasswordRequest change =
            *(Newerpb__AuthUserChangePasswordRequest *)message;
        change.password = hash;
        change.hashedpassword = pb_string("");
        pb_pack(&change.base, &request->payload);
    }
    pb_free(mem, message);
    change_submit(request);
}

static void hashed(struct env_work *work, void *bytes)
{
    const struct secret *secret = bytes;
    char text[PASSWORD_HASH_BYTES + 1];
    memcpy(text, secret->hash, PASSWORD_HASH_BYTES);
    text[PASSWORD_HASH_BYTES] = '\0';
    submit_with(work->data, text);
}

/* Before the hash ------------------------------------------------------------------------------ */

static void compute(struct login *login, const char *password, struct secret *secret)
{
    struct env *env = login->pending.server->env;
    size_t len = strlen(password);
    bool checks = login->kind == CHANGE_LOGIN;
    secret->len = len < PASSWORD_BYTES ? len : PASSWORD_BYTES;
    memcpy(secret->password, password, secret->len);
    secret->cheap = env->passwords;
    login->work.done = checks ? checked : hashed;
    login->work.data = login;
    env_work(env, &login->work, checks ? check : make_hash, secret, sizeof(*secret));
}

static int begin_check(struct login *login)
{
    const struct auth *auth = &access_of(login->pending.server)->store;
    const Etcdserverpb__AuthenticateRequest *pb =
        (const Etcdserverpb__AuthenticateRequest *)login->message;
    const struct auth_user *user = auth_user_find(auth, slice_str(pb->name));
    struct secret secret = {0};
    if (!auth->enabled) {
        return ERR_ETCD_AUTH_OFF;
    }
    if (user == NULL) {
        return ERR_ETCD_AUTH_FAILED;
    }
    if (user->no_password) {
        return ERR_ETCD_NO_PASSWORD;
    }
    if (user->hash.len != PASSWORD_HASH_BYTES) {
        return ERR_ETCD_AUTH_FAILED;
    }
    memcpy(secret.hash, user->hash.ptr, PASSWORD_HASH_BYTES);
    login->revision = auth->revision;
    compute(login, pb->password, &secret);
    return 0;
}

/* Hashes the password or, if it is empty, takes the hash that the client has sent in base64. */
static void set_password(struct login *login, const char *password, const char *encoded,
                         struct secret *secret)
{
    if (password[0] != '\0' || encoded[0] == '\0') {
        compute(login, password, secret);
        return;
    }
    struct buf hash = {.mem = login->pending.server->env->mem};
    size_t bad;
    if (strlen(encoded) <= ENCODED_HASH_MAX &&
        base64_read(&hash, slice_str(encoded), BASE64_STANDARD, &bad) == 0 &&
        password_is_hash(buf_slice(&hash))) {
        submit_with(login, pb_string(buf_cstr(&hash)));
    } else {
        port_call_finish(pending_take(&login->pending), GRPC_INVALID_ARGUMENT,
                         slice_str("hashedPassword is not a bcrypt hash in base64"));
    }
    buf_fini(&hash);
}

static int begin_hash(struct login *login)
{
    struct server *server = login->pending.server;
    struct access *access = access_of(server);
    struct secret secret = {.cost = server->config.bcrypt_cost};
    struct auth_who who;
    /* A caller without permission is refused before the password is hashed. The permission is
     * checked again when the entry is applied. */
    int rv = access_who(login->pending.call, &who);
    rv = rv == 0 ? auth_check_root(&access->store, &who) : rv;
    if (rv != 0) {
        return rv;
    }
    env_secret(server->env, secret.salt, sizeof(secret.salt));
    if (login->kind == CHANGE_USER_PASSWORD) {
        const Newerpb__AuthUserChangePasswordRequest *pb =
            (const Newerpb__AuthUserChangePasswordRequest *)login->message;
        set_password(login, pb->password, pb->hashedpassword, &secret);
        return 0;
    }
    const Newerpb__AuthUserAddRequest *pb = (const Newerpb__AuthUserAddRequest *)login->message;
    if (pb->options != NULL && pb->options->no_password) {
        submit_with(login, pb_string(""));
    } else {
        set_password(login, pb->password, pb->hashedpassword, &secret);
    }
    return 0;
}

static void ready(struct read_wait *read, int err)
{
    struct login *login = container_of(read, struct login, read);
    login->reads = false;
    if (err == 0) {
        /* As in etcd, the member's limit of time does not cover the hashes of a crowd. */
        pending_set_deadline(&login->pending, grpc_call_deadline_ns(login->pending.call));
        err = login->kind == CHANGE_LOGIN ? begin_check(login) : begin_hash(login);
    }
    if (err != 0) {
        pending_fail(&login->pending, err);
    }
}

static void begin(struct grpc_call *call, enum change_kind kind,
                  const ProtobufCMessageDescriptor *type, struct slice bytes)
{
    struct server *server = rpc_server(call);
    struct access *access = access_of(server);
    if (rpc_refused_by_learner(call)) {
        return;
    }
    ProtobufCMessage *message = rpc_unpack(call, type, bytes);
    if (message == NULL) {
        return;
    }
    if (server->phase >= SERVER_REMOVED) {
        port_call_err(call, ERR_ETCD_STOPPED);
        pb_free(server->env->mem, message);
        return;
    }
    struct login *login = mem_zalloc(server->env->mem, 1, sizeof(*login));
    login->kind = kind;
    login->message = message;
    login->read.ready = ready;
    login->reads = true;
    gate_take(&access->hashing, 1);
    pending_begin(&login->pending, &hooks, call);
    pending_set_deadline(&login->pending, rpc_deadline_ns(call, server_request_timeout_ns(server)));
    read_begin(server, &login->read, INT64_MAX);
}

void logins_init(struct server *server)
{
    gate_init(&access_of(server)->hashing, HASHING_MAX);
}

bool login_ready(struct grpc_call *call)
{
    return gate_admits(&access_of(rpc_server(call))->hashing, call);
}

void login_message(struct grpc_call *call, struct slice bytes)
{
    begin(call, CHANGE_LOGIN, &etcdserverpb__authenticate_request__descriptor, bytes);
}

void login_user_add(struct grpc_call *call, struct slice bytes)
{
    begin(call, CHANGE_USER_ADD, &newerpb__auth_user_add_request__descriptor, bytes);
}

void login_user_password(struct grpc_call *call, struct slice bytes)
{
    begin(call, CHANGE_USER_PASSWORD, &newerpb__auth_user_change_password_request__descriptor,
          bytes);
}

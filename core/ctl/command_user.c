/* The commands `user add`, `delete`, `get`, `list`, `passwd`, `grant-role` and `revoke-role`. */
#include "base/text.h"
#include "private.h"

/* Checks the number of arguments. Returns false after ending the program if it is wrong. */
static bool takes(struct ctl *ctl, size_t count, const char *usage)
{
    if (ctl->flags.arg_count != count) {
        ctl_fail(ctl, EXIT_ARGUMENTS, "%s", usage);
        return false;
    }
    return true;
}

static char *argument(const struct ctl *ctl, size_t at)
{
    return pb_string(ctl->flags.args[at]);
}

/* Passwords ------------------------------------------------------------------------------------ */

/* The user types a password twice, and the terminal does not show it. With --interactive=false the
 * password is the first word of a line of standard input, without a prompt. */

static void confirmed(struct ctl *ctl, const char *line)
{
    if (strcmp(line, buf_cstr(&ctl->value)) != 0) {
        ctl_fail(ctl, EXIT_ARGUMENTS, "given passwords are different");
        return;
    }
    ctl->password_known(ctl);
}

static void typed(struct ctl *ctl, const char *line)
{
    struct buf prompt;
    buf_add_str(&ctl->value, line);
    buf_init(&prompt, ctl->mem);
    buf_printf(&prompt, "Type password of %s again for confirmation: ", ctl->flags.args[0]);
    ctl_read_line(ctl, buf_cstr(&prompt), confirmed);
    buf_fini(&prompt);
}

static void piped(struct ctl *ctl, const char *line)
{
    while (*line == ' ' || *line == '\t') {
        line++;
    }
    for (; *line != '\0' && *line != ' ' && *line != '\t'; line++) {
        buf_add_u8(&ctl->value, (uint8_t)*line);
    }
    ctl->password_known(ctl);
}

/* Reads the password into ctl->value, then calls `known`. */
static void read_password(struct ctl *ctl, void (*known)(struct ctl *ctl))
{
    ctl->password_known = known;
    if (!flag_bool(&ctl->flags, F_ASK)) {
        ctl_read_line(ctl, NULL, piped);
        return;
    }
    struct buf prompt;
    buf_init(&prompt, ctl->mem);
    buf_printf(&prompt, "Password of %s: ", ctl->flags.args[0]);
    ctl_read_line(ctl, buf_cstr(&prompt), typed);
    buf_fini(&prompt);
}

/* add ------------------------------------------------------------------------------------------ */

static void added(struct client_call *call)
{
    struct session *session = ctl_succeeded(call);
    if (session != NULL) {
        print_done(session->ctl, call->response, "User %.*s created\n", (int)session->ctl->name.len,
                   (const char *)session->ctl->name.ptr);
    }
}

static void add(struct ctl *ctl)
{
    Etcdserverpb__AuthUserAddRequest request;
    Authpb__UserAddOptions options;
    char *name = text_copy_slice(ctl->mem, ctl->name);
    etcdserverpb__auth_user_add_request__init(&request);
    authpb__user_add_options__init(&options);
    options.no_password = flag_bool(&ctl->flags, F_NO_PASSWORD);
    request.name = name;
    request.password = pb_string(buf_cstr(&ctl->value));
    request.options = &options;
    (void)ctl_ask(ctl, &client_user_add, &request.base, added);
    mem_free(ctl->mem, name);
}

void command_user_add(struct ctl *ctl)
{
    const struct flags *flags = &ctl->flags;
    if (!takes(ctl, 1, "user add command requires user name as its argument")) {
        return;
    }
    const char *supplied = flag_text(flags, F_NEW_USER_PASSWORD);
    ctl->name = slice_str(flags->args[0]);
    ptrdiff_t colon = slice_find(ctl->name, ':');
    if (flag_bool(flags, F_NO_PASSWORD)) {
        add(ctl);
    } else if (*supplied != '\0') {
        buf_add_str(&ctl->value, supplied);
        add(ctl);
    } else if (colon == 0) {
        ctl_fail(ctl, EXIT_ARGUMENTS, "empty user name is not allowed");
    } else if (colon > 0) {
        buf_add_slice(&ctl->value, slice_from(ctl->name, (size_t)colon + 1));
        ctl->name.len = (size_t)colon;
        add(ctl);
    } else {
        read_password(ctl, add);
    }
}

/* passwd --------------------------------------------------------------------------------------- */

static void changed(struct client_call *call)
{
    struct session *session = ctl_succeeded(call);
    if (session != NULL) {
        print_done(session->ctl, call->response, "Password updated\n");
    }
}

static void change(struct ctl *ctl)
{
    Etcdserverpb__AuthUserChangePasswordRequest request;
    etcdserverpb__auth_user_change_password_request__init(&request);
    request.name = argument(ctl, 0);
    request.password = pb_string(buf_cstr(&ctl->value));
    (void)ctl_ask(ctl, &client_user_change_password, &request.base, changed);
}

void command_user_passwd(struct ctl *ctl)
{
    if (takes(ctl, 1, "user passwd command requires user name as its argument")) {
        read_password(ctl, change);
    }
}

/* delete, grant-role, revoke-role -------------------------------------------------------------- */

static void deleted(struct client_call *call)
{
    struct session *session = ctl_succeeded(call);
    if (session != NULL) {
        print_done(session->ctl, call->response, "User %s deleted\n", argument(session->ctl, 0));
    }
}

void command_user_delete(struct ctl *ctl)
{
    Etcdserverpb__AuthUserDeleteRequest request;
    if (takes(ctl, 1, "user delete command requires user name as its argument")) {
        etcdserverpb__auth_user_delete_request__init(&request);
        request.name = argument(ctl, 0);
        (void)ctl_ask(ctl, &client_user_delete, &request.base, deleted);
    }
}

static void granted(struct client_call *call)
{
    struct session *session = ctl_succeeded(call);
    if (session != NULL) {
        print_done(session->ctl, call->response, "Role %s is granted to user %s\n",
                   argument(session->ctl, 1), argument(session->ctl, 0));
    }
}

void command_user_grant_role(struct ctl *ctl)
{
    Etcdserverpb__AuthUserGrantRoleRequest request;
    if (takes(ctl, 2, "user grant command requires user name and role name as its argument")) {
        etcdserverpb__auth_user_grant_role_request__init(&request);
        request.user = argument(ctl, 0);
        request.role = argument(ctl, 1);
        (void)ctl_ask(ctl, &client_user_grant_role, &request.base, granted);
    }
}

static void revoked(struct client_call *call)
{
    struct session *session = ctl_succeeded(call);
    if (session != NULL) {
        print_done(session->ctl, call->response, "Role %s is revoked from user %s\n",
                   argument(session->ctl, 1), argument(session->ctl, 0));
    }
}

void command_user_revoke_role(struct ctl *ctl)
{
    Etcdserverpb__AuthUserRevokeRoleRequest request;
    if (takes(ctl, 2, "user revoke-role requires user name and role name as its argument")) {
        etcdserverpb__auth_user_revoke_role_request__init(&request);
        request.name = argument(ctl, 0);
        request.role = argument(ctl, 1);
        (void)ctl_ask(ctl, &client_user_revoke_role, &request.base, revoked);
    }
}

/* get, list ------------------------------------------------------------------------------------ */

static void listed(struct client_call *call)
{
    struct session *session = ctl_succeeded(call);
    if (session != NULL) {
        print_users(session->ctl, (const Etcdserverpb__AuthUserListResponse *)call->response);
    }
}

void command_user_list(struct ctl *ctl)
{
    Etcdserverpb__AuthUserListRequest request;
    if (takes(ctl, 0, "user list command requires no arguments")) {
        etcdserverpb__auth_user_list_request__init(&request);
        (void)ctl_ask(ctl, &client_user_list, &request.base, listed);
    }
}

/* user get --detail: requests the roles of the user one after the other. */

static void ask_role(struct session *session);

static void role_told(struct client_call *call)
{
    struct session *session = ctl_succeeded(call);
    if (session != NULL) {
        struct ctl *ctl = session->ctl;
        print_role_simple(ctl, ctl->detail->roles[ctl->done_count],
                          (const Etcdserverpb__AuthRoleGetResponse *)call->response);
        ctl->done_count++;
        ask_role(session);
    }
}

static void ask_role(struct session *session)
{
    struct ctl *ctl = session->ctl;
    Etcdserverpb__AuthRoleGetRequest request;
    if (ctl->done_count == ctl->detail->n_roles) {
        ctl_exit(ctl, EXIT_OK);
        return;
    }
    ctl_printf(ctl, "\n");
    etcdserverpb__auth_role_get_request__init(&request);
    request.role = ctl->detail->roles[ctl->done_count];
    ctl_call(session, &client_role_get, &request.base, role_told);
}

static void got(struct client_call *call)
{
    struct session *session = ctl_succeeded(call);
    if (session == NULL) {
        return;
    }
    struct ctl *ctl = session->ctl;
    if (!flag_bool(&ctl->flags, F_DETAIL)) {
        print_user(ctl, argument(ctl, 0),
                   (const Etcdserverpb__AuthUserGetResponse *)call->response);
        return;
    }
    ctl->detail = (Etcdserverpb__AuthUserGetResponse *)call->response;
    call->response = NULL;
    ctl_printf(ctl, "User: %s\n", argument(ctl, 0));
    ask_role(session);
}

void command_user_get(struct ctl *ctl)
{
    Etcdserverpb__AuthUserGetRequest request;
    if (takes(ctl, 1, "user get command requires user name as its argument")) {
        etcdserverpb__auth_user_get_request__init(&request);
        request.name = argument(ctl, 0);
        (void)ctl_ask(ctl, &client_user_get, &request.base, got);
    }
}

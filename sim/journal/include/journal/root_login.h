/* The password with which the built-in clients log in, if a runbook or a start script enables
 * authentication. It comes from --root-password, or from the script's own requests. */
#ifndef JOURNAL_ROOT_LOGIN_H
#define JOURNAL_ROOT_LOGIN_H

#include "journal/call.h"

struct client_event;

#define ROOT_PASSWORDS_MAX 16

struct root_login {
    struct mem *mem;
    /* Oldest first. After a lost response or a restore, any of them may be valid. */
    struct root_candidate {
        const char *password;
        bool is_rejected; /* since the last login of a built-in client that has succeeded */
    } candidates[ROOT_PASSWORDS_MAX];
    size_t count;
    struct map requests; /* the password in each open request of a script, by its call */
    struct map logins;   /* likewise of the built-in clients */
    size_t open_changes; /* requests of scripts that change root's password */
    bool has_own_users;  /* the scenario enables authentication, and knows its passwords */
    bool is_locked_out;  /* a member demands a login, and no candidate is left */
};

/* `given` may be NULL. */
struct root_login *root_login_new(struct mem *mem, const char *given);
/* Returns the newest candidate that has not been rejected; NULL: none. `login` may be NULL. */
const char *root_login_password(const struct root_login *login);
/* To be called with each event of the calls of scripts. */
void root_login_note_script(struct root_login *login, const struct client_event *event);
/* Likewise for a built-in client. Returns the bytes to record, which lack a script's password. */
struct slice root_login_note_own(struct root_login *login, enum call_source source,
                                 const struct client_event *event);

#endif

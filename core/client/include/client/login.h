/* Changes how a client logs in, and lets several clients share one login. */
#ifndef CLIENT_LOGIN_H
#define CLIENT_LOGIN_H

#include "client/client.h"

/* Replaces the user, the password and the token, which may be empty. All are copied. */
void client_set_login(struct client *client, const struct client_config *config,
                      struct slice token);
/* Returns the token of the last login; empty: there was none. */
struct slice client_token(const struct client *client);

#endif

/* Keeps the credentials of applications out of the log of calls, which failures print. */
#ifndef JOURNAL_APP_PASSWORDS_H
#define JOURNAL_APP_PASSWORDS_H

#include "journal/app_log.h"

/* Appends the message of the Auth service with stand-ins for its password or token. */
void app_passwords_hide(struct app_log *log, ProtobufCMessage *message, struct buf *out);

#endif

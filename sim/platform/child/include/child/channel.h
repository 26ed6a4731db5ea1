/* Messages between the runner and its forked copies: a number, and optionally a descriptor, over a
 * Unix socket of the type SOCK_SEQPACKET. */
#ifndef CHILD_CHANNEL_H
#define CHILD_CHANNEL_H

/* A negative descriptor is not sent. */
void channel_send(int socket, int number, int descriptor);
/* Waits for the next number. Returns `otherwise` if the other side has ended. Sets *descriptor only
 * if one came with the number. */
int channel_receive(int socket, int otherwise, int *descriptor);

#endif

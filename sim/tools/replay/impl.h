/* What the parts of a replay share. Functions with a result of type int return the exit code. */
#ifndef REPLAY_IMPL_H
#define REPLAY_IMPL_H

#include "replay/replay.h"
#include "replay/trace_printer.h"

/* replay.c */
int replay_list_calls(const struct replay *r, const struct run_calls *calls);

/* stored_run.c */
int replay_show_stored(const struct replay *r, struct line_printer *print);
bool replay_can_show_stored_trace(const struct replay *r);
int replay_show_foreign_trace(const struct replay *r, struct line_printer *print);

/* replay_check.c */
/* Says whether the repetition was the stored run. */
int replay_compare(const struct replay *r, const struct run *run);
/* Likewise for a repetition that has stopped at --until, but it only warns of differences. */
void replay_compare_beginning(const struct replay *r, const struct run *run);

#endif

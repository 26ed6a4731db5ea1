/* The text of completion.bash and completion.zsh, which the build embeds. */
#ifndef CMD_COMPLETION_H
#define CMD_COMPLETION_H

extern const char completion_bash[];
extern const char completion_zsh[];

#endif

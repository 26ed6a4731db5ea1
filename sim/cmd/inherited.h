#ifndef CMD_INHERITED_H
#define CMD_INHERITED_H

/* Makes closed standard streams, signal settings and low soft limits harmless. To be called first.
 */
void inherited_reset(void);

#endif

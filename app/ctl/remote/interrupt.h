/* Delays the effect of SIGINT and SIGTERM, so that a command can say how far it got. */
#ifndef CTL_REMOTE_INTERRUPT_H
#define CTL_REMOTE_INTERRUPT_H

#include <stdint.h>

/* From now on, such a signal ends the process only if it comes a second time. */
void interrupt_defer(void);

bool interrupt_pending(void);

/* Whether a request that is under way should no longer be waited for. */
bool interrupt_overdue(void);

/* Waits until `fd` is readable or `seconds` have passed; each may be -1. False if interrupted. */
bool interrupt_wait(int fd, int64_t seconds);

/* Ends the process by the pending signal, if there is one, so that a shell stops its script.
 * Later signals act at once. */
void interrupt_deliver(void);

#endif

/* The signals of the services. Operators and logrotate send SIGHUP, SIGUSR1 and SIGUSR2 to FastCGI
 * applications as a matter of routine, so those never end one. */
#ifndef BASE_SIGNALS_H
#define BASE_SIGNALS_H

#include <stdint.h>

/* Ignores the routine signals and SIGPIPE, also in the programs that this one starts. */
void signals_ignore_routine(void);

/* Blocks SIGTERM, SIGINT, SIGQUIT, the routine signals and `other`, unless that is 0. Returns a
 * signalfd for them, or -1. Call it before any thread exists. */
int signals_open(int other);

/* Whether a signal from that descriptor asks for a stop. Any other is logged as ignored. */
bool signal_asks_stop(const char *target, uint32_t number);

#endif

/* Timers that a test can hold or skip, through files in the directory that QUEEN_TEST_TIMERS names.
 * tests/lib/internals/named_timers.mjs writes these files, and lists the names. */
#ifndef BASE_NAMED_TIMER_H
#define BASE_NAMED_TIMER_H

#include <stdint.h>

enum { NAMED_TIMER_HELD_MS = 600000 };

/* The length of a timer that starts now: usual_ms, unless a test holds or skips it.
 * It searches the environment, so keep it off the path of an ordinary push, pop or ack. */
uint64_t named_timer_ms(const char *name, uint64_t usual_ms);

#endif

/* Pacing of the rounds that fire delayed pushes, drain the outbox and fill reading queues. Most of
 * a round's cost is fixed, so a steady trickle of messages is cheaper in batches.
 *
 * After a round that moved messages, the next begins no sooner than one interval after that one
 * began. So a message waits at most one interval longer, and not at all after a quiet interval.
 * A round that left messages behind is followed at once. Times are those of clock_mono_ms(). */
#ifndef KEEPER_PACE_H
#define KEEPER_PACE_H

#include <stdint.h>

/* The manual promises these bounds. */
enum { PACE_TIMERS_MS = 100, PACE_OUTBOX_MS = 50, PACE_READERS_MS = 40 };

struct pace {
    uint64_t interval_ms; /* set by the owner */
    uint64_t until_ms;    /* no round begins earlier */
};

/* Call it after each round that succeeded. left: messages were ready that it did not move. */
void pace_note_round(struct pace *pace, uint64_t began_ms, bool moved, bool left);

/* When a round may begin for a message that is ready at ready_ms. */
uint64_t pace_begin_ms(const struct pace *pace, uint64_t ready_ms);

/* The pause from now_ms until a round may begin for a message that is ready in wait_ms. */
uint64_t pace_pause_ms(const struct pace *pace, uint64_t now_ms, uint64_t wait_ms);

#endif

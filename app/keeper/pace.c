/* The pacing rule. It reads no clock. */
#include "keeper/pace.h"

void pace_note_round(struct pace *pace, uint64_t began_ms, bool moved, bool left)
{
    if (left)
        pace->until_ms = 0;
    else if (moved)
        pace->until_ms = began_ms + pace->interval_ms;
}

uint64_t pace_begin_ms(const struct pace *pace, uint64_t ready_ms)
{
    return ready_ms > pace->until_ms ? ready_ms : pace->until_ms;
}

uint64_t pace_pause_ms(const struct pace *pace, uint64_t now_ms, uint64_t wait_ms)
{
    return pace_begin_ms(pace, now_ms + wait_ms) - now_ms;
}

/* Upkeep: what is due for deletion, in bounded steps: hash rows, expired keys, retention, empty
 * partitions. Each task is one SQL function that says how much it did. Most skip locked rows, so
 * hosts share their work; a few admit one host at a time. README.md lists them. */
#ifndef KEEPER_UPKEEP_H
#define KEEPER_UPKEEP_H

#include "keeper/keeper.h"

struct upkeep;

/* Works from now on, each task on its own clock. */
struct upkeep *upkeep_new(struct keeper *keeper);
/* Ends all pauses. While the disk is full, all but the sweep's last a second at most. */
void upkeep_wake(struct upkeep *upkeep);
/* After the lane is gone. */
void upkeep_free(struct upkeep *upkeep);

#endif

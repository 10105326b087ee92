/* Writes the last audit line of a large queue's deletion, whose count is known only when upkeep has
 * dropped all its partitions. */
#ifndef KEEPER_DELETIONS_H
#define KEEPER_DELETIONS_H

#include "keeper/keeper.h"

struct deletions;

struct deletions *deletions_new(struct keeper *keeper);
/* After the lane is gone. */
void deletions_free(struct deletions *deletions);

#endif

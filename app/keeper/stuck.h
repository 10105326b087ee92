/* Ends the database sessions that hold locks for a frozen process of any host. */
#ifndef KEEPER_STUCK_H
#define KEEPER_STUCK_H

#include "keeper/keeper.h"

struct stuck;

/* No statement on the lane may wait for a row, because a stuck session could hold it. */
struct stuck *stuck_new(struct keeper *keeper, struct pg_lane *lane);
/* After pg_lane_free() of that lane. */
void stuck_free(struct stuck *stuck);

#endif

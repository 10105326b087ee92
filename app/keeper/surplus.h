/* Splits the segments of which retentionKeepLast spares only a part, so that retention can delete
 * the other (sql/functions/retention/README.md). */
#ifndef KEEPER_SURPLUS_H
#define KEEPER_SURPLUS_H

#include "keeper/keeper.h"

struct surplus *surplus_new(struct keeper *keeper);
/* After the lane is gone. */
void surplus_free(struct surplus *surplus);

#endif

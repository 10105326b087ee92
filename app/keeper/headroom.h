/* Watches the disk for the keeper, and keeps the private cluster able to work as the disk fills:
 *
 * - postgres/headroom.conf limits the WAL to a share of the free space, and tells SQL when to
 *   pace deletions (storage_pace_v1) and to refuse queen.push.
 * - postgres/ballast holds space for the day when another program fills the disk. The keeper then
 *   gives up half, so that consumers can go on. A start of PostgreSQL removes the rest. */
#ifndef KEEPER_HEADROOM_H
#define KEEPER_HEADROOM_H

#include "keeper/keeper.h"

struct headroom;

/* Keeps keeper->space up to date from now on. */
struct headroom *headroom_new(struct keeper *keeper);

/* Call it after the keeper's lane is freed. */
void headroom_free(struct headroom *h);

#endif

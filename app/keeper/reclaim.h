/* Turns deleted rows into room for new messages while the disk is nearly full. A round measures the
 * space that pushes can reuse, and runs a checkpoint if the private cluster has shrunk. If space is
 * short, it vacuums one table and rewrites one that is mostly empty. Each step is one statement
 * that can be repeated, on any number of hosts. */
#ifndef KEEPER_RECLAIM_H
#define KEEPER_RECLAIM_H

#include "keeper/keeper.h"

struct reclaim;

struct reclaim *reclaim_new(struct keeper *keeper);
void reclaim_free(struct reclaim *r);

#endif

/* Counts the requests that the bundled nginx refuses itself.
 *
 * nginx appends the class of each to nginx/refusals in the run directory, or "backlog" for a write
 * whose line was full. Unlike a socket, the file drops nothing in a flood or while the keeper is
 * down. */
#ifndef KEEPER_FRONT_H
#define KEEPER_FRONT_H

#include "keeper/keeper.h"

/* Adds the file's lines to the counts of refusals, and empties it. */
void front_count_refusals(struct keeper *k);

#endif

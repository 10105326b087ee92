/* Keeps this host's file of blocks, and confirms a suspension once the host has no request and no
 * spooled push of that tenant left. worker/access/README.md has the rules. */
#ifndef KEEPER_BLOCKS_H
#define KEEPER_BLOCKS_H

#include "keeper/metrics.h"

struct blocks;

/* metrics is borrowed. It has the host's name. */
struct blocks *blocks_new(struct keeper *keeper, const struct metrics *metrics);
/* After the lane is gone. */
void blocks_free(struct blocks *blocks);

#endif

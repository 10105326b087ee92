/* Finds out whether other hosts share the database, and notes that in the spool's directory. The
 * workers need the answer during an outage, also if the host has started in it (push_spool.c). */
#ifndef KEEPER_PEERS_H
#define KEEPER_PEERS_H

#include "keeper/metrics.h"

struct peers;

/* metrics is borrowed. Its reports are what the hosts see of each other. */
struct peers *peers_new(struct keeper *keeper, const struct metrics *metrics);
/* After the lane is gone. */
void peers_free(struct peers *peers);

#endif

/* Finds out whether other hosts share the database, and notes that in the spool's directory. The
 * workers need the answer during an outage, also if the host has started in it (push_spool.c).
 * A host counts as having peers until it has looked, and while it awaits another host's answer. */
#ifndef KEEPER_PEERS_H
#define KEEPER_PEERS_H

#include "keeper/metrics.h"

struct peers;

/* metrics is borrowed. Its reports are what the hosts see of each other.
 * looked() runs once: after the first look, or after two seconds if the database does not answer.
 * From then on, a host that is alone can spool every push. */
struct peers *peers_new(struct keeper *keeper, const struct metrics *metrics,
                        void (*looked)(const struct keeper *keeper));
/* After the lane is gone. */
void peers_free(struct peers *peers);

#endif

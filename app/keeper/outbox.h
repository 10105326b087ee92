/* Moves the messages of queen.push() from the outbox table into the log. */
#ifndef KEEPER_OUTBOX_H
#define KEEPER_OUTBOX_H

#include "keeper/hints.h"

#define OUTBOX_CHANNEL "queen_outbox"

/* Drains on the keeper's lane: when notified, and every QUEEN_FALLBACK_POLL_MS. */
struct outbox *outbox_new(struct keeper *keeper, struct hints *hints);

/* Begins a round as soon as the pace allows, unless one is running. */
void outbox_wake(struct outbox *o);

/* The lane's callback for OUTBOX_CHANNEL; its owner is the keeper. */
void outbox_notified(void *keeper, const char *payload);

/* After the lane is gone. */
void outbox_free(struct outbox *outbox);

#endif

/* Which workers of a busy host keep their connections. README.md has the rules. */
#ifndef WORKER_GATHERING_RULE_H
#define WORKER_GATHERING_RULE_H

#include "shm/slots.h"

/* Whether enough requests overlap to share commits. */
bool gathering_is_busy(const struct slot_load *host);

/* Whether a busy host needs the worker that has read `host`. in_use: it was needed until now. */
bool gathering_needs(const struct slot_load *host, bool in_use);

/* How many of its connections a worker in use gives to the others.
 * permille, overloaded: its own parts of the host's figures. */
size_t gathering_surplus(const struct slot_load *host, uint64_t permille, bool overloaded,
                         size_t connections);

#endif

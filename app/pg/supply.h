/* Shares the database's connections among the processes of a host. Each publishes its lanes that
 * can get none. While there is such a lane, all others give up their extra connections. */
#ifndef PG_SUPPLY_H
#define PG_SUPPLY_H

#include "shm/slots.h"

/* Call it with every heartbeat. */
void supply_tend(struct slot *slot);

#endif

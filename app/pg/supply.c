/* Connects this process's lanes with the shortage of the whole host. */
#include "pg/supply.h"

#include "pg/lane.h"

void supply_tend(struct slot *slot)
{
    struct pg_shortage own = pg_lanes_shortage();
    atomic_store(&slot->counters->lanes_at_limit, own.at_limit);
    atomic_store(&slot->counters->lanes_failing, own.other);
    struct slot_shortage host = slot_shortage(slot->shm);
    pg_lanes_trim(host.at_limit + host.failing > 0);
}

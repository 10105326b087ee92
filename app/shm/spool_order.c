/* The marks and the drain position of the spool. Every value only increases. */
#include "shm/spool_order.h"

#include "base/clock.h"
#include "base/table.h"
#include "shm/layout.h"

enum { NOTHING_INHERITED = -1 };

static void raise_to(_Atomic int64_t *value, int64_t stamp)
{
    int64_t old = atomic_load(value);
    while (old < stamp && !atomic_compare_exchange_weak(value, &old, stamp))
        continue;
}

static _Atomic int64_t *mark_of(struct shm *shm, struct slice queue, struct slice partition)
{
    return &shm->header->spool.marks[table_hash(queue, partition) % SPOOL_MARKS];
}

int64_t spool_order_stamp(struct shm *shm)
{
    raise_to(&shm->header->spool.next_stamp, clock_wall_us());
    return atomic_fetch_add(&shm->header->spool.next_stamp, 1);
}

void spool_order_inherit(struct shm *shm, bool has_files)
{
    int64_t unset = 0;
    int64_t mark = has_files ? spool_order_stamp(shm) : NOTHING_INHERITED;
    (void)atomic_compare_exchange_strong(&shm->header->spool.inherited, &unset, mark);
}

void spool_order_mark(struct shm *shm, struct slice queue, struct slice partition)
{
    raise_to(mark_of(shm, queue, partition), spool_order_stamp(shm));
}

int64_t spool_order_pending(struct shm *shm, struct slice queue, struct slice partition)
{
    int64_t mark = atomic_load(mark_of(shm, queue, partition));
    if (mark == 0)
        mark = atomic_load(&shm->header->spool.inherited);
    return spool_order_reached(shm, mark) ? 0 : mark;
}

void spool_order_advance(struct shm *shm, int64_t stamp)
{
    raise_to(&shm->header->spool.drained, stamp);
}

bool spool_order_reached(struct shm *shm, int64_t stamp)
{
    return stamp <= atomic_load(&shm->header->spool.drained);
}

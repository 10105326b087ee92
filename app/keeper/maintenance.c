/* The maintenance switches: what any host has posted reaches this one within a second. */
#include "keeper/maintenance.h"

#include "base/logger.h"
#include "base/table.h"
#include "pg/periodic.h"
#include "pg/result.h"
#include "shm/maintenance.h"

#include <stdlib.h>

enum { LOOK_MS = 1000 };

struct maintenance {
    struct keeper *keeper;
    struct hints *hints;
    struct pg_periodic look;
    uint64_t seen; /* the switches when the look was begun */
    bool known;
};

PG_STATEMENT(look_statement, "maintenance_get",
             "select push, pop from "
             "queen.maintenance_get_v1()");

static void look_build(struct pg_job *job, struct pg_params *)
{
    struct maintenance *m = TABLE_OWNER(job, struct maintenance, look.job);
    m->seen = maintenance_read(m->keeper->shm);
}

static uint64_t look_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct maintenance *m = TABLE_OWNER(job, struct maintenance, look.job);
    if (m->keeper->stopping || outcome->status != PG_DONE)
        return LOOK_MS; /* the lane says why; the switches stay as they are */
    bool push = pg_get_bool(outcome->result, 0, 0), pop = pg_get_bool(outcome->result, 0, 1);
    m->known = true;
    if (!maintenance_refresh(m->keeper->shm, m->seen, push, pop))
        return LOOK_MS;
    logger_info("maintenance", "push maintenance is %s, pop maintenance is %s", push ? "on" : "off",
                pop ? "on" : "off");
    hints_wake_all(m->hints);
    return LOOK_MS;
}

static const struct pg_step look_step = {&look_statement, look_build, look_done, NULL};

struct maintenance *maintenance_new(struct keeper *keeper, struct hints *hints)
{
    struct maintenance *m = mem_zalloc(sizeof *m);
    m->keeper = keeper;
    m->hints = hints;
    m->look.first = &look_step;
    pg_periodic_start(&m->look, keeper->loop, keeper->lane);
    return m;
}

bool maintenance_known(const struct maintenance *m)
{
    return m->known;
}

void maintenance_free(struct maintenance *m)
{
    pg_periodic_stop(&m->look);
    free(m);
}

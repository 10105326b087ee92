/* Sends the number of long polls of each queue and group to PostgreSQL, while there are any, and
 * once more when the last has left. All workers count as a second of the wall clock begins, so that
 * a consumer whose polls go to several of them is counted once. */
#include "worker/status/parked.h"

#include "base/clock.h"
#include "pg/periodic.h"
#include "worker/pop/wait/pop_set.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

enum {
    TICK_MS = 1000,
    INTERVAL_TICKS = 5, /* between two counts, unless the number of polls changes */
    CHEAP_MS = 50,      /* a count that took longer always waits for the interval */
};

struct parked {
    struct pg_periodic periodic;
    struct worker *w;
    char host[HOST_NAME_MAX + 1];
    uint64_t sent_polls; /* in the last count */
    int ticks;           /* since then */
    bool was_cheap;
    bool stored_any; /* PostgreSQL may hold a count with polls */
};

PG_STATEMENT(add_statement, "parked_add", "select queen.parked_add_v1($1, $2, $3, $4, $5, $6)",
             PG_TEXT, PG_INT4, PG_TEXT_ARRAY, PG_INT4_ARRAY, PG_TEXT_ARRAY, PG_BOOL_ARRAY);

enum column { QUEUE, POLLS, GROUP, BY_LABELS };

/* One element for each queue that a set of polls waits for. */
static void parked_elements(const struct pop_set *set, enum column column, struct pg_params *params)
{
    const struct pop_call *call = LIST_FIRST(&set->calls);
    if (call == NULL || (set->by_labels && set->labelled == NULL))
        return;
    const struct pop_entry *named = call->request->entries;
    const struct pop_entry *queues = set->by_labels ? set->labelled->entries : named;
    size_t count = set->by_labels ? set->labelled->count : call->request->count;
    for (size_t i = 0; i < count; i++) {
        if (column == QUEUE)
            pg_array_bytes(params, queues[i].queue);
        else if (column == POLLS)
            pg_array_int4(params, (int32_t)set->members);
        else if (column == GROUP)
            pg_array_bytes(params, named[set->by_labels ? 0 : i].group);
        else
            pg_array_bool(params, set->by_labels);
    }
}

static void parked_array(const struct table *sets, enum column column, enum pg_oid element,
                         struct pg_params *params)
{
    pg_array_begin(params, element);
    for (size_t i = 0; i < sets->bucket_count; i++) {
        for (struct table_node *node = sets->buckets[i]; node != NULL; node = node->next)
            parked_elements(TABLE_OWNER(node, struct pop_set, node), column, params);
    }
    pg_array_end(params);
}

static void parked_build(struct pg_job *job, struct pg_params *params)
{
    struct parked *p = TABLE_OWNER(job, struct parked, periodic.job);
    p->sent_polls = p->w->pop->long_polls;
    pg_param_text(params, slice_of(p->host));
    pg_param_int4(params, getpid());
    parked_array(&p->w->pop->sets, QUEUE, PG_TEXT, params);
    parked_array(&p->w->pop->sets, POLLS, PG_INT4, params);
    parked_array(&p->w->pop->sets, GROUP, PG_TEXT, params);
    parked_array(&p->w->pop->sets, BY_LABELS, PG_BOOL, params);
}

/* At least half a tick, so that a timer that fires early does not count twice. */
static uint64_t next_tick_ms(void)
{
    uint64_t pause_ms = TICK_MS - (uint64_t)(clock_wall_us() / 1000) % TICK_MS;
    return pause_ms < TICK_MS / 2 ? pause_ms + TICK_MS : pause_ms;
}

static uint64_t parked_skip(struct pg_job *job)
{
    struct parked *p = TABLE_OWNER(job, struct parked, periodic.job);
    uint64_t polls = p->w->pop->long_polls;
    if (p->ticks < INTERVAL_TICKS)
        p->ticks++;
    bool is_due = p->ticks == INTERVAL_TICKS || (p->was_cheap && polls != p->sent_polls);
    return is_due && (polls > 0 || p->stored_any) ? 0 : next_tick_ms();
}

static uint64_t parked_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct parked *p = TABLE_OWNER(job, struct parked, periodic.job);
    p->stored_any = p->sent_polls > 0 || outcome->status != PG_DONE;
    p->was_cheap = outcome->status == PG_DONE && clock_mono_ms() - p->periodic.began_ms < CHEAP_MS;
    p->ticks = 0;
    return next_tick_ms();
}

static const struct pg_step parked_step = {&add_statement, parked_build, parked_done,
                                           "long polls were not recorded"};

void parked_start(struct worker *w)
{
    struct parked *p = mem_zalloc(sizeof *p);
    p->w = w;
    p->ticks = INTERVAL_TICKS;
    if (gethostname(p->host, sizeof p->host - 1) != 0)
        (void)snprintf(p->host, sizeof p->host, "unknown");
    p->periodic =
        (struct pg_periodic){.first = &parked_step, .component = "metrics", .skip = parked_skip};
    pg_periodic_start(&p->periodic, w->loop, w->admin_lane);
}

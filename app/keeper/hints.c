/* Hints: wakes this host's parked pops for what other hosts tell (hosts.h), and for the queues that
 * were written to lately or have got room under a limit, which PostgreSQL is asked for. A lost hint
 * costs one interval, a superfluous one a claim that comes back empty. */
#include "keeper/hints.h"

#include "base/clock.h"
#include "base/table.h"
#include "keeper/hosts.h"
#include "pg/periodic.h"
#include "pg/result.h"
#include "shm/board.h"
#include "shm/fifo.h"

#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    OVERLAP_MS = 2000, /* last_write_at is a whole second, and a commit comes after its stamp */
    LOOK_TIMEOUT_MS = 5000,
    WAKES_MAX = PIPE_BUF / sizeof(struct wake_record), /* one write; more queues: "every queue" */
};

struct hints {
    struct keeper *keeper;
    struct hosts *hosts;
    struct pg_periodic look;
    uint64_t looked_ms; /* everything written before this was told */
    bool everything;    /* something may have been missed: the next hint names every queue */
    uint64_t lost;      /* pg_lane_lost() so far */
    uint32_t generations[SLOT_MOST_WORKERS]; /* of the workers seen last, by slot */
    int writers[SLOT_MOST_WORKERS];          /* wake FIFOs by slot; -1 = not open */
};

PG_STATEMENT(look_statement, "recent_writes",
             "select queue, null::text, not is_new from queen.log_recent_writes_v1("
             "clock_timestamp() - $1 * interval '1 millisecond')"
             " union all select queue, consumer_group, false from queen.log_recent_room_v1("
             "clock_timestamp() - $1 * interval '1 millisecond') where $2",
             PG_INT8, PG_BOOL);
enum { LOOK_QUEUE, LOOK_GROUP, LOOK_ONLY_PUSHED };

static bool wake_write(struct hints *h, uint32_t slot, const struct wake_record *records,
                       size_t count)
{
    int *fd = &h->writers[slot];
    if (*fd < 0) {
        char path[PATH_MAX];
        fifo_path_wake(h->keeper->settings.run_dir, slot, path, sizeof path);
        *fd = fifo_open_writer(path);
        if (*fd < 0)
            return true; /* nobody reads yet: it looks at everything when it parks */
    }
    switch (fifo_write(*fd, records, count * sizeof *records)) {
    case FIFO_DONE:
        slot_count(&h->keeper->slot.counters->wakes_sent, count);
        return true;
    case FIFO_FULL:
        h->everything = true; /* the next hint makes up for it */
        return true;          /* it has plenty to look at already */
    default:
        (void)close(*fd);
        *fd = -1;
        return false;
    }
}

static void hints_pass(struct hints *h, const struct wake_record *records, size_t count)
{
    uint32_t workers[SLOT_MOST_WORKERS];
    size_t n = slot_workers(h->keeper->shm, NULL, workers, SLOT_MOST_WORKERS);
    for (size_t i = 0; i < n; i++) {
        if (slot_parked(h->keeper->shm, workers[i]) == 0)
            continue;
        /* The second try is for a worker that was restarted in the same slot. */
        if (!wake_write(h, workers[i], records, count))
            (void)wake_write(h, workers[i], records, count);
    }
}

/* Of another host: pushes, or leases that have ended. */
static void hints_heard(void *owner, const struct wake_record *records, size_t count)
{
    hints_pass(owner, records, count);
}

static void hints_written(struct hints *h, const struct wake_record *records, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (records[i].queue == 0)
            board_doubt(h->keeper->shm, (struct board_key){0});
        else
            board_written(h->keeper->shm, records[i].queue);
    hints_pass(h, records, count);
}

void hints_wake(struct hints *h, const struct wake_record *records, size_t count)
{
    for (size_t i = 0; i < count; i++)
        board_doubt(h->keeper->shm, (struct board_key){records[i].queue, 0});
    hints_pass(h, records, count);
    hosts_tell(h->hosts, records, count);
}

void hints_wake_stored(struct hints *h, const struct store_segment *segments, size_t count,
                       const PGresult *r)
{
    struct wake_record records[WAKES_MAX];
    size_t n = 0;
    for (int row = 0; row < PQntuples(r); row++) {
        if (store_row_duplicates(r, row) > 0)
            continue;
        const struct store_segment *s = &segments[store_row_segment(r, row, count)];
        struct board_event push = {.key.queue = table_hash(s->queue, (struct slice){0}),
                                   .partition = pg_get_uuid(r, row, STORE_PARTITION_ID),
                                   .last = pg_get_int8(r, row, STORE_BASE) + (int64_t)s->count - 1};
        board_pushed(h->keeper->shm, push.key.queue, &push.partition, push.last);
        hosts_tell_push(h->hosts, &push);
        records[n++] =
            (struct wake_record){push.key.queue, table_hash(s->partition, (struct slice){0}), 0};
        if (n == WAKES_MAX) {
            hints_pass(h, records, n);
            n = 0;
        }
    }
    if (n > 0)
        hints_pass(h, records, n);
}

static struct wake_record look_record(const PGresult *r, int row)
{
    const struct slice none = {0};
    return (struct wake_record){
        .queue = table_hash(pg_get_bytes(r, row, LOOK_QUEUE), none),
        .partition = pg_get_bool(r, row, LOOK_ONLY_PUSHED) ? WAKE_SOME_PARTITION : 0,
        .group =
            pg_is_null(r, row, LOOK_GROUP) ? 0 : table_hash(pg_get_bytes(r, row, LOOK_GROUP), none),
    };
}

static void hints_tell(struct hints *h, const PGresult *r)
{
    /* With many queues, the first record stands for all pushes. */
    struct wake_record records[WAKES_MAX] = {{.partition = WAKE_SOME_PARTITION}};
    bool many = PQntuples(r) > WAKES_MAX;
    size_t count = many;
    for (int row = 0; row < PQntuples(r) && !h->everything; row++) {
        if (many && pg_get_bool(r, row, LOOK_ONLY_PUSHED))
            continue;
        h->everything = count == WAKES_MAX;
        if (!h->everything)
            records[count++] = look_record(r, row);
    }
    if (h->everything) {
        h->everything = false; /* hints_pass() sets it again where a FIFO is full */
        records[0] = (struct wake_record){0};
        count = 1;
    }
    if (count > 0)
        hints_written(h, records, count);
}

static void look_build(struct pg_job *job, struct pg_params *params)
{
    struct hints *h = TABLE_OWNER(job, struct hints, look.job);
    /* An age, not a time: the clocks of this host and of the server need not agree. */
    uint64_t age = clock_mono_ms() - h->looked_ms + OVERLAP_MS;
    pg_param_int8(params, (int64_t)age);
    pg_param_bool(params, slot_polls_are_limited(h->keeper->shm));
}

static uint64_t look_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct hints *h = TABLE_OWNER(job, struct hints, look.job);
    if (outcome->status == PG_DONE) {
        h->looked_ms = h->look.began_ms;
        slot_count(&h->keeper->slot.counters->keeper_looks, 1);
        hints_tell(h, outcome->result);
    } else {
        h->everything = true;
    }
    return pg_periodic_every(&h->look, (uint64_t)h->keeper->settings.fallback_poll_ms);
}

static const struct pg_step look_step = {&look_statement, look_build, look_done,
                                         "cannot look for recent writes"};

/* Workers that were not there at the last look may have missed hints of an earlier one. Returns how
 * many pops wait on this host. */
static uint64_t hints_count_parked(struct hints *h)
{
    uint64_t parked = 0;
    uint32_t workers[SLOT_MOST_WORKERS];
    size_t n = slot_workers(h->keeper->shm, NULL, workers, SLOT_MOST_WORKERS);
    for (size_t i = 0; i < n; i++) {
        uint32_t slot = workers[i], generation = slot_generation(h->keeper->shm, slot);
        parked += slot_parked(h->keeper->shm, slot);
        if (h->generations[slot] != generation)
            h->everything = true;
        h->generations[slot] = generation;
    }
    return parked;
}

static uint64_t look_skip(struct pg_job *job)
{
    struct hints *h = TABLE_OWNER(job, struct hints, look.job);
    struct keeper *k = h->keeper;
    uint64_t now = loop_now_ms(k->loop), lost = pg_lane_lost(k->lane);
    h->everything |= lost != h->lost;
    h->lost = lost;
    if (hints_count_parked(h) == 0) {
        /* A pop that parks later looks for itself first. */
        h->looked_ms = now;
        slot_count(&k->slot.counters->keeper_looks, 1);
        return (uint64_t)k->settings.fallback_poll_ms;
    }
    job->deadline_ms = now + LOOK_TIMEOUT_MS;
    return 0;
}

struct hints *hints_new(struct keeper *keeper, struct err *err)
{
    struct hints *h = mem_zalloc(sizeof *h);
    h->hosts = hosts_new(keeper, hints_heard, h, err);
    if (h->hosts == NULL) {
        free(h);
        return NULL;
    }
    h->keeper = keeper;
    h->everything = true;
    h->looked_ms = loop_now_ms(keeper->loop);
    h->look = (struct pg_periodic){.first = &look_step, .component = "hints", .skip = look_skip};
    for (size_t i = 0; i < SLOT_MOST_WORKERS; i++)
        h->writers[i] = -1;
    pg_periodic_start(&h->look, keeper->loop, keeper->lane);
    return h;
}

struct pg_lane *hints_hosts_lane(const struct hints *hints)
{
    return hosts_lane(hints->hosts);
}

void hints_free(struct hints *hints)
{
    hosts_free(hints->hosts);
    pg_periodic_stop(&hints->look);
    for (size_t i = 0; i < SLOT_MOST_WORKERS; i++)
        if (hints->writers[i] >= 0)
            (void)close(hints->writers[i]);
    free(hints);
}

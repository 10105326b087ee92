/* Hints: wakes this host's parked pops for what other hosts tell (hosts.h), and for the queues that
 * log_recent_changes_v1 names. A lost hint costs one interval, a superfluous one a claim that comes
 * back empty. */
#include "keeper/hints.h"

#include "base/buf.h"
#include "base/table.h"
#include "keeper/hosts.h"
#include "keeper/readers.h"
#include "pg/periodic.h"
#include "pg/result.h"
#include "shm/board.h"
#include "shm/fifo.h"
#include "shm/sources.h"

#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    LOOK_TIMEOUT_MS = 5000,
    WAKES_MAX = PIPE_BUF / sizeof(struct wake_record), /* one write; more queues: "every queue" */
};

struct hints {
    struct keeper *keeper;
    struct hosts *hosts;
    struct pg_periodic look;
    uint64_t looked_ms; /* everything written before this was told */
    struct buf mark;    /* where the next look continues; empty = nowhere */
    bool everything;    /* something may have been missed: the next hint names every queue */
    uint64_t lost;      /* pg_lane_lost() so far */
    uint32_t generations[SLOT_MOST_WORKERS]; /* of the workers seen last, by slot */
    int writers[SLOT_MOST_WORKERS];          /* wake FIFOs by slot; -1 = not open */
    struct wake_record noted[WAKES_MAX];     /* see hints_note_push() */
    size_t noted_count;
    int64_t *digests; /* of what the last look found, ascending */
    size_t digest_count;
};

PG_STATEMENT(look_statement, "recent_changes",
             "select queue, consumer_group, only_pushed, digest, mark::text"
             " from queen.log_recent_changes_v1(nullif($1, '')::jsonb, $2)",
             PG_TEXT, PG_BOOL);
enum { LOOK_QUEUE, LOOK_GROUP, LOOK_ONLY_PUSHED, LOOK_DIGEST, LOOK_MARK };
enum { ROW_MARK, ROW_FINDINGS };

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
    if (sources_woken(h->keeper->shm, records, count))
        readers_wake(h->keeper->readers);
    for (size_t i = 0; i < n; i++) {
        if (slot_parked(h->keeper->shm, workers[i]) == 0 && !board_keeps_labels(h->keeper->shm))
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

void hints_wake_queue(struct hints *h, uint64_t queue)
{
    const struct wake_record record = {.queue = queue};
    board_doubt(h->keeper->shm, (struct board_key){.queue = queue});
    hints_pass(h, &record, 1);
    hosts_tell(h->hosts, &record, 1);
}

void hints_wake_all(struct hints *h)
{
    hints_wake_queue(h, 0);
}

void hints_wake_noted(struct hints *h)
{
    if (h->noted_count > 0)
        hints_pass(h, h->noted, h->noted_count);
    h->noted_count = 0;
}

void hints_note_push(struct hints *h, struct slice queue, struct slice partition,
                     struct uuid partition_id, int64_t last, size_t count)
{
    const struct slice none = {0};
    struct board_event push = {
        .key.queue = table_hash(queue, none), .partition = partition_id, .last = last};
    board_pushed(h->keeper->shm, push.key.queue, &push.partition, push.last, count);
    hosts_tell_push(h->hosts, &push);
    h->noted[h->noted_count++] =
        (struct wake_record){push.key.queue, table_hash(partition, none), 0};
    if (h->noted_count == WAKES_MAX)
        hints_wake_noted(h);
}

void hints_wake_stored(struct hints *h, const struct store_segment *segments, size_t count,
                       const PGresult *r)
{
    for (int row = 0; row < PQntuples(r); row++) {
        if (store_row_duplicates(r, row) > 0)
            continue;
        const struct store_segment *s = &segments[store_row_segment(r, row, count)];
        hints_note_push(h, s->queue, s->partition, pg_get_uuid(r, row, STORE_PARTITION_ID),
                        pg_get_int8(r, row, STORE_BASE) + (int64_t)s->count - 1, s->count);
    }
    hints_wake_noted(h);
}

static uint64_t look_hash(const PGresult *r, int row, int column)
{
    const struct slice none = {0};
    return pg_is_null(r, row, column) ? 0 : table_hash(pg_get_bytes(r, row, column), none);
}

static struct wake_record look_record(const PGresult *r, int row)
{
    return (struct wake_record){
        .queue = look_hash(r, row, LOOK_QUEUE),
        .partition = pg_get_bool(r, row, LOOK_ONLY_PUSHED) ? WAKE_SOME_PARTITION : 0,
        .group = look_hash(r, row, LOOK_GROUP),
    };
}

static int digest_compare(const void *left, const void *right)
{
    const int64_t *a = left, *b = right;
    return (*a > *b) - (*a < *b);
}

/* Looks overlap, so several find the same writes. The ready board hears of them once. */
static bool look_repeats(const struct hints *h, const PGresult *r, int row)
{
    if (pg_is_null(r, row, LOOK_DIGEST))
        return false;
    int64_t digest = pg_get_int8(r, row, LOOK_DIGEST);
    return h->digest_count > 0 &&
           bsearch(&digest, h->digests, h->digest_count, sizeof digest, digest_compare) != NULL;
}

static void look_remember(struct hints *h, const PGresult *r)
{
    struct slice mark = pg_get_bytes(r, ROW_MARK, LOOK_MARK);
    buf_put(&h->mark, mark.p, mark.n);
    h->digest_count = 0;
    h->digests = mem_realloc(h->digests, (size_t)PQntuples(r) * sizeof *h->digests);
    for (int row = ROW_FINDINGS; row < PQntuples(r); row++)
        if (!pg_is_null(r, row, LOOK_DIGEST))
            h->digests[h->digest_count++] = pg_get_int8(r, row, LOOK_DIGEST);
    qsort(h->digests, h->digest_count, sizeof *h->digests, digest_compare);
}

static void hints_tell(struct hints *h, const PGresult *r)
{
    /* With many queues, the first record wakes the polls for all pushes. */
    struct wake_record records[WAKES_MAX] = {{.partition = WAKE_SOME_PARTITION}};
    bool many = PQntuples(r) > WAKES_MAX;
    size_t count = many;
    for (int row = ROW_FINDINGS; row < PQntuples(r) && !h->everything; row++) {
        struct wake_record record = look_record(r, row);
        bool pushed = wake_is_push(record.partition, record.group);
        bool repeats = look_repeats(h, r, row);
        if (!pushed && repeats)
            continue;
        if (!pushed)
            board_doubt(h->keeper->shm, (struct board_key){record.queue, record.group});
        else if (!repeats)
            board_written(h->keeper->shm, record.queue);
        if (many && pushed)
            continue;
        h->everything = count == WAKES_MAX;
        if (!h->everything)
            records[count++] = record;
    }
    if (h->everything) {
        h->everything = false; /* hints_pass() sets it again where a FIFO is full */
        board_doubt(h->keeper->shm, (struct board_key){0});
        records[0] = (struct wake_record){0};
        count = 1;
    }
    if (count > 0)
        hints_pass(h, records, count);
}

static void look_build(struct pg_job *job, struct pg_params *params)
{
    struct hints *h = TABLE_OWNER(job, struct hints, look.job);
    pg_param_text(params, (struct slice){h->mark.p, h->mark.n});
    pg_param_bool(params, slot_polls_are_limited(h->keeper->shm));
}

static uint64_t look_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct hints *h = TABLE_OWNER(job, struct hints, look.job);
    h->mark.n = 0; /* after a failure, the next look names every queue */
    if (outcome->status == PG_DONE) {
        slot_count(&h->keeper->slot.counters->keeper_looks, 1);
        hints_tell(h, outcome->result);
        look_remember(h, outcome->result);
        board_watched(h->keeper->shm, h->looked_ms * 1000, h->look.began_ms * 1000);
        h->looked_ms = h->look.began_ms;
    }
    return pg_periodic_every(&h->look, (uint64_t)h->keeper->settings.fallback_poll_ms);
}

static const struct pg_step look_step = {&look_statement, look_build, look_done,
                                         "cannot look for recent changes"};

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
    if (hints_count_parked(h) == 0 && !board_needs_watch(k->shm) && !board_keeps_labels(k->shm)) {
        /* A pop that parks later looks for itself first. The mark stays, because a writer that
         * begins now may commit after that. */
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
    buf_free(&hints->mark);
    free(hints->digests);
    free(hints);
}

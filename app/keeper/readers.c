/* A round lists the places that are due, and gives each of them one claim, whose work is bounded
 * (reader_batch.h). So a backlog delays another reader, and the keeper's other work, by one batch
 * at a time. After a turn that has reached the bound, the other readers of that source wait for the
 * next round, where they come first.
 *
 * A place that meets an obstacle and makes no progress rests on this host, while other hosts may
 * serve it. The rounds are paced (pace.h). */
#include "keeper/readers.h"

#include "base/clock.h"
#include "base/logger.h"
#include "keeper/pace.h"
#include "keeper/reader_batch.h"
#include "pg/periodic.h"
#include "pg/result.h"
#include "pg/sqlstate.h"
#include "shm/sources.h"

#include <stdlib.h>

enum {
    LEASE_SECONDS = 10, /* a keeper that dies or freezes delays its partitions this long */
    CLAIM_MESSAGES = 1000,
    CLAIM_PARTITIONS = 500,
    CLAIM_BYTES = 4 << 20,
    FAILED_PAUSE_MS = 500,
    OBSTACLE_REST_MS = 1000,
    FULL_REST_MS = 250, /* consumers make room all the time */
};
#define FAILURE "cannot copy, still trying"

struct place {
    int64_t group_id;
    int64_t reached; /* in its work list, by the last claim */
    int32_t budget;  /* messages of the next claim */
    int64_t byte_limit;
    uint64_t moved_ms, rests_until_ms;
    uint64_t source_hash;
    uint64_t last_turn; /* readers.turns after its last turn, or when it became due */
    bool is_deferred;   /* to the next round */
};

struct readers {
    struct keeper *keeper;
    struct hints *hints;
    struct pg_periodic round;
    struct pace pace;
    struct segment_unpacker *unpacker;
    struct reader_verdicts verdicts;
    uint64_t turns;
    struct place *places; /* those that were due at the round's start, by last_turn */
    size_t place_count;
    size_t next;         /* the first of them that has not had its turn */
    struct place *place; /* the one whose turn it is */
    char lease[UUID_TEXT_SIZE];
    struct reader_batch batch;
    size_t segment_count; /* of the commit under way */
    bool woken;           /* since the round began */
    bool moved;           /* the round has acked messages, or made cursors */
    bool left;            /* it leaves messages that it could have copied */
};

PG_STATEMENT(due_statement, "readers_due",
             "select group_id, source, is_due, byte_limit from queen.readers_due_v1()");
enum { DUE_GROUP_ID, DUE_SOURCE, DUE_IS_DUE, DUE_BYTE_LIMIT };

PG_STATEMENT(claim_statement, "reader_claim",
             "select " READER_CLAIM_COLUMNS
             " from queen.reader_claim_v1($1, $2, $3, $4, $5, $6, $7)",
             PG_INT8, PG_TEXT, PG_INT4, PG_INT4, PG_INT4, PG_INT4, PG_INT8);

#define ACK_TYPES                                                                                  \
    PG_INT8, PG_TEXT, PG_UUID_ARRAY, PG_INT8_ARRAY, PG_INT4_ARRAY, PG_INT8, PG_INT4, PG_INT4,      \
        PG_INT4

PG_STATEMENT(commit_statement, "reader_commit",
             "select " STORE_COLUMNS " from queen.reader_commit_v1($1, $2, $3, $4, $5,"
             " p_group_id => $6, p_lease => $7, p_partition_ids => $8, p_ends => $9,"
             " p_judged => $10, p_duplicates => $11, p_counted => $12, p_matched => $13,"
             " p_condition_version => $14)",
             STORE_TYPES, ACK_TYPES);

PG_STATEMENT(filter_statement, "filter_commit",
             "select " STORE_COLUMNS " from queen.filter_commit_v1($1, $2, $3, $4, $5, $6, $7, $8, "
             "$9, $10, $11, $12, $13, $14)",
             FILTER_RUNS_TYPES, ACK_TYPES);

PG_STATEMENT(holders_statement, "reader_holders",
             "select " READER_HOLDER_COLUMNS " from queen.reader_holders_v1($1, $2, $3)",
             PG_UUID_ARRAY, PG_INT8_ARRAY, PG_INT4);

PG_STATEMENT(return_statement, "reader_return",
             "select from queen.reader_return_v1($1, $2, $3, nullif($4, ''), nullif($5, ''))",
             PG_INT8, PG_TEXT, PG_UUID_ARRAY, PG_TEXT, PG_TEXT);

static uint64_t readers_next_turn(struct readers *readers);

static struct readers *readers_of(struct pg_job *job)
{
    return TABLE_OWNER(job, struct readers, round.job);
}

static void put_claim(const struct readers *readers, struct pg_params *params)
{
    pg_param_int8(params, readers->place->group_id);
    pg_param_text(params, (struct slice){readers->lease, sizeof readers->lease});
}

static void return_build(struct pg_job *job, struct pg_params *params)
{
    const struct readers *readers = readers_of(job);
    const struct reader_batch *batch = &readers->batch;
    put_claim(readers, params);
    PG_ARRAY(params, PG_UUID, batch->ack_count, &batch->acks[i].partition_id);
    pg_param_text(params, slice_of(batch->obstacle != NULL ? batch->obstacle : ""));
    pg_param_text(params, slice_of(batch->detail.text));
}

/* Leases that could not be given back expire. */
static uint64_t return_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    return outcome->status == PG_DONE || outcome->status == PG_REFUSED
               ? readers_next_turn(readers_of(job))
               : FAILED_PAUSE_MS;
}

static const struct pg_step return_step = {&return_statement, return_build, return_done, FAILURE};

/* Ends a turn that has committed nothing, and gives its leases back. One held-up partition can fill
 * a whole claim, so the place goes on while others are being copied. */
static uint64_t readers_give_up(struct readers *readers)
{
    struct place *place = readers->place;
    uint64_t now_ms = clock_mono_ms();
    if (readers->batch.obstacle != NULL && now_ms > place->moved_ms + OBSTACLE_REST_MS)
        place->rests_until_ms = now_ms + OBSTACLE_REST_MS;
    else
        readers->woken = true;
    return pg_periodic_continue(&readers->round, &return_step);
}

/* Binds ACK_TYPES. */
static void put_acks(const struct readers *readers, struct pg_params *params)
{
    const struct reader_batch *batch = &readers->batch;
    put_claim(readers, params);
    PG_ARRAY(params, PG_UUID, batch->acked_count, &batch->acks[i].partition_id);
    PG_ARRAY(params, PG_INT8, batch->acked_count, batch->acks[i].end);
    PG_ARRAY(params, PG_INT4, batch->acked_count, batch->acks[i].judged);
    pg_param_int8(params, batch->ids.duplicates);
    pg_param_int4(params, batch->counted);
    pg_param_int4(params, batch->matched);
    pg_param_int4(params, batch->condition_version);
}

static void commit_build(struct pg_job *job, struct pg_params *params)
{
    struct readers *readers = readers_of(job);
    struct reader_batch *batch = &readers->batch;
    struct uuid request_id = uuid_v7();
    readers->segment_count = reader_batch_view(batch);
    for (size_t i = 0; i < readers->segment_count; i++)
        batch->copies.views[i].byte_limit = readers->place->byte_limit;
    store_bind(readers->keeper->store, batch->copies.views, readers->segment_count, &request_id,
               false, params);
    put_acks(readers, params);
}

/* Returns whether any id was taken, so that nothing was stored. */
static bool commit_note_taken(struct readers *readers, const PGresult *r)
{
    struct reader_batch *batch = &readers->batch;
    bool found = false;
    for (int row = 0; row < PQntuples(r); row++) {
        if (store_row_duplicates(r, row) == 0)
            continue;
        size_t segment = store_row_segment(r, row, readers->segment_count);
        (void)store_note_row(readers->keeper->store, &batch->copies.views[segment], r, row);
        reader_ids_note_taken(&batch->ids, batch->copies.segments[segment], r, row);
        found = true;
    }
    return found;
}

static void commit_note_stored(struct readers *readers, const PGresult *r)
{
    const struct store_segment *segments = readers->batch.copies.views;
    for (int row = 0; row < PQntuples(r); row++) {
        const struct store_segment *segment =
            &segments[store_row_segment(r, row, readers->segment_count)];
        (void)store_note_row(readers->keeper->store, segment, r, row);
        slot_count(&readers->keeper->slot.counters->push_messages, segment->count);
    }
    hints_wake_stored(readers->hints, segments, readers->segment_count, r);
}

/* What a full reader or a costly turn cannot take was claimed in vain, so the claims shrink. */
static void place_note_moved(struct place *place, const struct reader_batch *batch)
{
    int32_t budget = 2 * (batch->is_full || batch->is_costly ? batch->judged : place->budget);
    place->budget = budget < CLAIM_MESSAGES ? budget : CLAIM_MESSAGES;
    place->moved_ms = clock_mono_ms();
}

static const struct pg_step commit_step;

/* Ends a turn whose statement has failed. If the claim is stale, its lease may have been too short
 * for the batch, so the next one is smaller. */
static uint64_t readers_fail(struct readers *readers, const struct pg_outcome *outcome,
                             const char *obstacle)
{
    if (outcome->status == PG_REFUSED &&
        strcmp(outcome->sqlstate, SQLSTATE_READER_CLAIM_STALE) == 0) {
        readers->place->budget = (readers->place->budget + 1) / 2;
    } else if (outcome->status == PG_REFUSED) {
        readers->batch.obstacle = obstacle;
        (void)err_set(&readers->batch.detail, "%s", outcome->text);
    }
    return readers_give_up(readers);
}

/* Each repeat has fewer copies or fewer ids left to extend, and the lease bounds them all. */
static uint64_t readers_commit_again(struct readers *readers, const PGresult *holders)
{
    reader_ids_settle(&readers->batch.ids, holders, readers->unpacker);
    return pg_periodic_continue(&readers->round, &commit_step);
}

static void holders_build(struct pg_job *job, struct pg_params *params)
{
    const struct reader_ids *ids = &readers_of(job)->batch.ids;
    PG_ARRAY(params, PG_UUID, ids->taken_count, &ids->taken[i].partition_id);
    PG_ARRAY(params, PG_INT8, ids->taken_count, ids->taken[i].offset);
    pg_param_int4(params, CLAIM_BYTES);
}

static uint64_t holders_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    return outcome->status == PG_DONE ? readers_commit_again(readers_of(job), outcome->result)
                                      : readers_fail(readers_of(job), outcome, "write_failed");
}

static const struct pg_step holders_step = {&holders_statement, holders_build, holders_done,
                                            FAILURE};

/* Ends a turn whose acks are committed. */
static uint64_t readers_committed(struct readers *readers)
{
    const struct reader_batch *batch = &readers->batch;
    place_note_moved(readers->place, batch);
    readers->moved = true;
    readers->left |= batch->has_more && !batch->is_full;
    if (batch->obstacle != NULL || batch->acked_count < batch->ack_count)
        return pg_periodic_continue(&readers->round, &return_step);
    return readers_next_turn(readers);
}

static uint64_t commit_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct readers *readers = readers_of(job);
    struct reader_batch *batch = &readers->batch;
    if (outcome->status != PG_DONE)
        return readers_fail(readers, outcome, "write_failed");
    if (commit_note_taken(readers, outcome->result))
        return batch->ids.taken_count > 0 ? pg_periodic_continue(&readers->round, &holders_step)
                                          : readers_commit_again(readers, NULL);
    commit_note_stored(readers, outcome->result);
    return readers_committed(readers);
}

static const struct pg_step commit_step = {&commit_statement, commit_build, commit_done, FAILURE};

static void filter_build(struct pg_job *job, struct pg_params *params)
{
    struct readers *readers = readers_of(job);
    filter_runs_bind(&readers->batch.runs, readers->keeper->store, params);
    put_acks(readers, params);
}

static uint64_t filter_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct readers *readers = readers_of(job);
    const struct filter_runs *runs = &readers->batch.runs;
    if (outcome->status != PG_DONE)
        return readers_fail(readers, outcome, "write_failed");
    hints_wake_stored(readers->hints, runs->views, runs->count, outcome->result);
    return readers_committed(readers);
}

static const struct pg_step filter_step = {&filter_statement, filter_build, filter_done, FAILURE};

static void claim_build(struct pg_job *job, struct pg_params *params)
{
    const struct readers *readers = readers_of(job);
    put_claim(readers, params);
    pg_param_int4(params, LEASE_SECONDS);
    pg_param_int4(params, readers->place->budget);
    pg_param_int4(params, CLAIM_PARTITIONS);
    pg_param_int4(params, CLAIM_BYTES);
    pg_param_int8(params, readers->place->reached);
}

static void readers_defer_source(struct readers *readers)
{
    for (size_t i = readers->next; i < readers->place_count; i++)
        readers->places[i].is_deferred |=
            readers->places[i].source_hash == readers->place->source_hash;
    readers->woken = readers->left = true;
}

static uint64_t claim_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct readers *readers = readers_of(job);
    struct reader_batch *batch = &readers->batch;
    if (outcome->status == PG_REFUSED)
        return readers_fail(readers, outcome, "unreadable");
    if (outcome->status != PG_DONE)
        return FAILED_PAUSE_MS;
    reader_batch_judge(batch, outcome->result, readers->place->group_id, &readers->verdicts,
                       readers->unpacker, readers->keeper->cipher);
    readers->place->reached = batch->reached;
    if (batch->is_costly)
        readers_defer_source(readers);
    if (batch->acked_count > 0)
        return pg_periodic_continue(&readers->round,
                                    batch->runs.hidden.n > 0 ? &filter_step : &commit_step);
    if (batch->ack_count > 0)
        return readers_give_up(readers);
    if (batch->is_full)
        readers->place->rests_until_ms = clock_mono_ms() + FULL_REST_MS;
    readers->moved |= batch->has_more;
    return readers_next_turn(readers);
}

static const struct pg_step claim_step = {&claim_statement, claim_build, claim_done, FAILURE};

/* Returns the pause. A push that found its partition leased has woken some keeper in vain, so a
 * round that has moved messages is followed by another. */
static uint64_t readers_end_round(struct readers *readers)
{
    uint64_t now_ms = clock_mono_ms();
    uint64_t wait_ms = (uint64_t)readers->keeper->settings.fallback_poll_ms;
    segment_unpacker_trim(readers->unpacker);
    segment_packer_trim(readers->keeper->store.packer);
    for (size_t i = 0; i < readers->place_count; i++) {
        uint64_t until_ms = readers->places[i].rests_until_ms;
        if (until_ms > readers->round.began_ms && until_ms < now_ms + wait_ms)
            wait_ms = until_ms > now_ms ? until_ms - now_ms : 0;
    }
    /* Wake-ups may be in vain, so a round that has found nothing is paced too. */
    pace_note_round(&readers->pace, readers->round.began_ms, true, readers->left);
    return pace_pause_ms(&readers->pace, now_ms, readers->moved || readers->woken ? 0 : wait_ms);
}

static uint64_t readers_next_turn(struct readers *readers)
{
    reader_batch_clear(&readers->batch);
    while (readers->next < readers->place_count) {
        readers->place = &readers->places[readers->next++];
        if (readers->place->is_deferred || readers->place->rests_until_ms > clock_mono_ms())
            continue;
        readers->place->last_turn = ++readers->turns;
        struct uuid lease = uuid_v7();
        uuid_format(&lease, readers->lease);
        return pg_periodic_continue(&readers->round, &claim_step);
    }
    return readers_end_round(readers);
}

static int place_order_by_id(const void *a, const void *b)
{
    const struct place *first = a, *second = b;
    return (first->group_id > second->group_id) - (first->group_id < second->group_id);
}

static int place_order_by_turn(const void *a, const void *b)
{
    const struct place *first = a, *second = b;
    int order = (first->last_turn > second->last_turn) - (first->last_turn < second->last_turn);
    return order != 0 ? order : place_order_by_id(a, b);
}

/* Replaces the list of places. Those that stay keep their state. */
static void readers_list_places(struct readers *readers, const PGresult *r)
{
    struct place *places = mem_alloc(((size_t)PQntuples(r) + 1) * sizeof *places);
    size_t count = 0, old = 0;
    if (readers->place_count > 0)
        qsort(readers->places, readers->place_count, sizeof *places, place_order_by_id);
    for (int row = 0; row < PQntuples(r); row++) {
        uint64_t source_hash = table_hash(pg_get_bytes(r, row, DUE_SOURCE), (struct slice){0});
        sources_add(readers->keeper->shm, source_hash);
        if (!pg_get_bool(r, row, DUE_IS_DUE))
            continue;
        struct place place = {.group_id = pg_get_int8(r, row, DUE_GROUP_ID),
                              .budget = CLAIM_MESSAGES,
                              .source_hash = source_hash,
                              .last_turn = readers->turns};
        for (; old < readers->place_count && readers->places[old].group_id <= place.group_id; old++)
            if (readers->places[old].group_id == place.group_id)
                place = readers->places[old];
        place.byte_limit = pg_get_int8(r, row, DUE_BYTE_LIMIT);
        place.is_deferred = false;
        places[count++] = place;
    }
    qsort(places, count, sizeof *places, place_order_by_turn);
    free(readers->places);
    readers->places = places;
    readers->place_count = count;
    readers->next = 0;
}

static uint64_t due_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct readers *readers = readers_of(job);
    if (outcome->status != PG_DONE)
        return FAILED_PAUSE_MS;
    readers_list_places(readers, outcome->result);
    return readers_next_turn(readers);
}

static const struct pg_step due_step = {&due_statement, NULL, due_done, FAILURE};

/* The reserve of a full disk is for consumers, and a backlog's copies could use it up. */
static uint64_t round_skip(struct pg_job *job)
{
    struct readers *readers = readers_of(job);
    readers->woken = readers->moved = readers->left = false;
    return readers->keeper->space.full ? FAILED_PAUSE_MS : 0;
}

void readers_wake(struct readers *readers)
{
    readers->woken = true;
    if (pg_periodic_pausing(&readers->round) && !readers->round.failing)
        pg_periodic_wake(&readers->round,
                         pace_begin_ms(&readers->pace, loop_now_ms(readers->keeper->loop)));
}

struct readers *readers_new(struct keeper *keeper, struct hints *hints)
{
    struct readers *readers = mem_alloc(sizeof *readers);
    *readers = (struct readers){
        .keeper = keeper,
        .hints = hints,
        .round = {.first = &due_step, .component = "readers", .skip = round_skip},
        .pace = {.interval_ms = PACE_READERS_MS},
        .unpacker = segment_unpacker_new(),
    };
    pg_periodic_start(&readers->round, keeper->loop, keeper->lane);
    return readers;
}

void readers_free(struct readers *readers)
{
    pg_periodic_stop(&readers->round);
    reader_batch_clear(&readers->batch);
    segment_unpacker_free(readers->unpacker);
    reader_verdicts_free(&readers->verdicts);
    free(readers->places);
    free(readers);
}

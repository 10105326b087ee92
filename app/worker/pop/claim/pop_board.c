/* Turns the rows of a claim into updates of the ready board. */
#include "worker/pop/claim/pop_board.h"

#include "log/job_id.h"
#include "worker/pop/deliver/pop_rows.h"
#include "worker/wait/wake.h"

static struct board_key row_key(const struct pop_call *call, const PGresult *r, int row)
{
    return (struct board_key){pop_row_queue(r, row), call->attempt.target.key.group};
}

void pop_board_note_batch(struct pop_call *call, const PGresult *r, int row, bool more)
{
    struct board_key key = row_key(call, r, row);
    struct uuid partition = pg_get_uuid(r, row, POP_PARTITION_ID);
    uint64_t lease_ms =
        pop_call_auto_commits(call) ? 0 : (uint64_t)pg_get_int4(r, row, POP_LEASE_SECONDS) * 1000;
    board_served(call->w->shm, key, &partition, lease_ms, pg_get_int8(r, row, POP_BATCH_END), more);
    if (call->attempt.leased_queue == key.queue)
        board_served_further(call->w->shm, key, &partition);
    call->attempt.leased_queue = key.queue;
    call->attempt.leaves_more |= more;
}

void pop_board_note_search(struct pop_call *call, const PGresult *r, int first, int last,
                           uint64_t asked_us)
{
    struct pop_attempt *attempt = &call->attempt;
    if (attempt->has_job_partition) {
        /* The search took no job. A next_ms of 1 makes the board ask PostgreSQL about them. */
        struct board_jobs_claim claim = {.partition = attempt->partition,
                                         .asked_us = asked_us,
                                         .upto = -1,
                                         .next_ms = 1,
                                         .named = true};
        (void)!board_jobs_claimed(call->w->shm, attempt->target.key, &claim);
        attempt->has_job_partition = false;
    }
    struct uuid previous = {{0}};
    for (int row = first; row < last; row++) {
        struct uuid id = pg_get_uuid(r, row, POP_PARTITION_ID);
        if (uuid_equal(&id, &previous))
            continue;
        previous = id;
        pop_board_note_batch(call, r, row, pop_row_retry_ms(r, row) == 0);
    }
}

void pop_board_note_jobs(struct pop_call *call, const PGresult *r, int row, uint64_t asked_us)
{
    struct pop_attempt *attempt = &call->attempt;
    struct board_key key = row_key(call, r, row);
    struct board_jobs_claim claim = {.partition = attempt->partition,
                                     .asked_us = asked_us,
                                     .upto = -1,
                                     .next_ms = pop_row_retry_ms(r, row),
                                     .named = attempt->has_job_partition};
    if (!pg_is_null(r, row, POP_PARTITION_ID)) {
        struct uuid id = pg_get_uuid(r, row, POP_PARTITION_ID);
        claim.partition = job_id_partition(&id);
        if (pg_is_null(r, row, POP_LAST_ERROR))
            claim.upto = pg_get_int8(r, row, POP_BATCH_END);
        attempt->leaves_more |= claim.next_ms == 0;
    }
    attempt->has_job_partition &= !uuid_equal(&claim.partition, &attempt->partition);
    if (board_jobs_claimed(call->w->shm, key, &claim))
        wake_ready(call->w, key);
}

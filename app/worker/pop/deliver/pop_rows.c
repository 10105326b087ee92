/* Reads the rows of claims, and makes one for a lease that came with an ack. */
#include "worker/pop/deliver/pop_rows.h"

#include "log/job_id.h"
#include "shm/fifo.h"

#include <endian.h>

int pop_rows_end(const PGresult *r, int first, size_t i)
{
    int row = first, rows = r == NULL ? 0 : PQntuples(r);
    while (row < rows && pg_get_int4(r, row, POP_CLAIM) == (int32_t)i + 1)
        row++;
    return row;
}

static void row_set(PGresult *r, int column, const void *value, size_t length)
{
    if (!PQsetvalue(r, 0, column, (char *)value, (int)length))
        die("out of memory for a result");
}

static void row_set_int4(PGresult *r, int column, int64_t value)
{
    uint32_t bytes = htobe32((uint32_t)value);
    row_set(r, column, &bytes, sizeof bytes);
}

PGresult *pop_row_of_grant(const struct pop_call *call, const struct uuid *partition,
                           int64_t offset, struct slice grant)
{
    static const int granted[] = {POP_PARTITION, POP_LEASE_SECONDS, POP_BASE,
                                  POP_CREATED,   POP_BLOB,          POP_MORE};
    static PGresAttDesc columns[POP_MORE + 1];
    PGresult *r = PQmakeEmptyPGresult(NULL, PGRES_TUPLES_OK);
    if (r == NULL || !PQsetResultAttrs(r, POP_MORE + 1, columns))
        die("out of memory for a result");
    for (size_t i = 0; i < sizeof granted / sizeof *granted; i++) {
        struct slice value = grant_take(&grant);
        row_set(r, granted[i], value.p, value.n);
    }
    uint64_t end = htobe64((uint64_t)offset);
    row_set(r, POP_BATCH_END, &end, sizeof end);
    row_set(r, POP_QUEUE, call->attempt.target.queue.p, call->attempt.target.queue.n);
    row_set(r, POP_PARTITION_ID, partition->bytes, sizeof partition->bytes);
    row_set_int4(r, POP_ATTEMPT, 1);
    row_set_int4(r, POP_START, offset - pg_get_int8(r, 0, POP_BASE));
    row_set_int4(r, POP_TAKE, 1);
    return r;
}

bool pop_row_is_job(const PGresult *r, int row)
{
    struct uuid id = pg_get_uuid(r, row, POP_PARTITION_ID);
    return job_id_offset(&id) >= 0;
}

int64_t pop_row_retry_ms(const PGresult *r, int row)
{
    return pg_is_null(r, row, POP_RETRY_MS) ? -1 : pg_get_int4(r, row, POP_RETRY_MS);
}

struct slice pop_row_blob(const PGresult *r, int row)
{
    while (row > 0 && pg_is_null(r, row, POP_BLOB))
        row--;
    return pg_get_bytes(r, row, POP_BLOB);
}

uint64_t pop_row_queue(const PGresult *r, int row)
{
    return table_hash(pg_get_bytes(r, row, POP_QUEUE), (struct slice){0});
}

/* Polls for finished deletions. A row is removed only after its line, so a line may repeat. */
#include "keeper/deletions.h"

#include "base/logger.h"
#include "base/table.h"
#include "pg/periodic.h"
#include "pg/result.h"

#include <stdlib.h>

enum { POLL_MS = 5000 };

struct deletions {
    struct pg_periodic periodic;
    struct uuid logged; /* the queue of the last line; zero at first */
};

PG_STATEMENT(next_statement, "deletion_next",
             "select queue_id, messages::text, tenant, address, request_id, subject, queue"
             " from queen.queue_deletion_next_v1($1)",
             PG_UUID);
enum { NEXT_ID, NEXT_COUNT, NEXT_TENANT, NEXT_ADDRESS, NEXT_REQUEST, NEXT_SUBJECT, NEXT_QUEUE };

static void next_build(struct pg_job *job, struct pg_params *params)
{
    pg_param_uuid(params, &TABLE_OWNER(job, struct deletions, periodic.job)->logged);
}

static uint64_t next_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct deletions *deletions = TABLE_OWNER(job, struct deletions, periodic.job);
    const PGresult *r = outcome->result;
    if (outcome->status != PG_DONE || PQntuples(r) == 0)
        return POLL_MS;
    const struct logger_field fields[] = {
        {"outcome", SLICE_LITERAL("done")},
        {"count", pg_get_bytes(r, 0, NEXT_COUNT)},
        {"tenant", pg_get_bytes(r, 0, NEXT_TENANT)},
        {"address", pg_get_bytes(r, 0, NEXT_ADDRESS)},
        {"request", pg_get_bytes(r, 0, NEXT_REQUEST)},
        {"subject", pg_get_bytes(r, 0, NEXT_SUBJECT)},
        {"queue", pg_get_bytes(r, 0, NEXT_QUEUE)},
    };
    logger_audit("queue.delete", fields, sizeof fields / sizeof *fields);
    deletions->logged = pg_get_uuid(r, 0, NEXT_ID);
    return 0;
}

struct deletions *deletions_new(struct keeper *keeper)
{
    static const struct pg_step step = {&next_statement, next_build, next_done,
                                        "cannot read the counts of deleted queues"};
    struct deletions *deletions = mem_zalloc(sizeof *deletions);
    deletions->periodic = (struct pg_periodic){.first = &step, .component = "upkeep"};
    pg_periodic_start(&deletions->periodic, keeper->loop, keeper->lane);
    return deletions;
}

void deletions_free(struct deletions *deletions)
{
    pg_periodic_stop(&deletions->periodic);
    free(deletions);
}

/* Asks for the queues of a namespace or task, and subscribes the group to those labels.
 * pop_doubts.c says when. */
#include "worker/pop/pop_labels.h"

#include "base/logger.h"
#include "pg/result.h"
#include "worker/pop/pop_answer.h"
#include "worker/pop/pop_gather.h"

/* More would crowd other queues off the ready board, so SQL searches them. */
enum { LABELS_MAX_QUEUES = 4000 };

PG_STATEMENT(resolve_statement, "labelled",
             "select name, rank from queen.pop_labels_resolve_v1($1, $2, $3, $4, $5, $6)", PG_TEXT,
             PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4);

struct resolution {
    struct pg_job job;
    struct pop_line *line;
    struct pop_call *call;
};

static void resolution_build(struct pg_job *job, struct pg_params *params)
{
    const struct pop_call *call = TABLE_OWNER(job, struct resolution, job)->call;
    pg_param_text(params, call->namespace);
    pg_param_text(params, call->task);
    pg_param_text(params, call->at.group);
    pg_param_text(params, call->mode);
    pg_param_text(params, call->from);
    pg_param_int4(params, LABELS_MAX_QUEUES + 1);
}

/* NULL: there are too many, also for the tenant's share of memory. */
static struct pop_labelled *labelled_new(const PGresult *r, const struct pop_call *call)
{
    uint64_t group = call->at.key.group;
    struct kept_memory kept;
    size_t count = (size_t)PQntuples(r), bytes = count * sizeof(struct pop_entry);
    if (count > LABELS_MAX_QUEUES)
        return NULL;
    for (size_t i = 0; i < count; i++)
        bytes += pg_get_bytes(r, (int)i, 0).n;
    if (!kept_memory_take(call->w->server, call->tenant, bytes + count * POP_WATCH_BYTES, &kept))
        return NULL;
    struct pop_labelled *labelled = mem_zalloc(sizeof *labelled + bytes);
    char *text = (char *)(labelled->entries + count);
    labelled->users = 1;
    labelled->kept = kept;
    labelled->count = count;
    for (size_t i = 0; i < count; i++) {
        struct slice name = pg_get_bytes(r, (int)i, 0);
        memcpy(text, name.p, name.n);
        labelled->entries[i].queue = (struct slice){text, name.n};
        labelled->entries[i].key = (struct board_key){table_hash(name, (struct slice){0}), group};
        labelled->entries[i].rank = pg_get_int4(r, (int)i, 1);
        text += name.n;
    }
    return labelled;
}

/* A doubt that came meanwhile is left to the next attempt, so that a flood of them lets claims
 * through. */
static void resolution_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct resolution *resolution = TABLE_OWNER(job, struct resolution, job);
    struct pop_call *call = resolution->call;
    pacer_ended(&resolution->line->pacer);
    free(resolution);
    if (outcome->status == PG_DONE) {
        pop_park_relist(call, labelled_new(outcome->result, call));
        pop_call_queue(call, pop_ready_serves(call) ? POP_ASK_BOARD : POP_SEARCH_ALL, true);
        if (call->r == NULL || call->w->stopping ||
            (call->looked && loop_now_ms(call->w->loop) >= call->deadline_ms))
            pop_call_answer_empty(call);
        return;
    }
    logger_warn("pop", "look for the queues of a namespace or task failed: %s", outcome->text);
    call->set->labels_doubted = true;
    pop_park_refused(call->set);
    pop_call_failed(call);
}

void pop_labels_resolve(struct pop_line *line, struct pop_call *call)
{
    if (!call->set->labels_doubted) { /* another member has done it */
        pop_call_queue(call, pop_call_first_step(call), true);
        return;
    }
    struct resolution *resolution = mem_alloc(sizeof *resolution);
    *resolution = (struct resolution){.job = {.statement = &resolve_statement,
                                              .build = resolution_build,
                                              .done = resolution_done,
                                              .scope = call->scope},
                                      .line = line,
                                      .call = call};
    call->set->labels_doubted = false;
    pop_call_move(call, POP_CLAIMING, NULL, false);
    pacer_started(&line->pacer);
    pg_lane_submit(call->w->pop_lane, &resolution->job);
}

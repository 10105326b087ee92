/* Asks for the queues of a namespace or task, and subscribes the group to those labels.
 * wait/pop_label_watch.h says when. */
#include "worker/pop/claim/pop_labels.h"

#include "base/logger.h"
#include "worker/pop/wait/pop_wake.h"

#include <stdlib.h>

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
    pg_param_text(params, call->request->namespace);
    pg_param_text(params, call->request->task);
    pg_param_text(params, call->attempt.target.group);
    pg_param_text(params, call->request->mode);
    pg_param_text(params, call->request->from);
    pg_param_int4(params, LABELS_MAX_QUEUES + 1);
}

/* NULL if the queues exceed LABELS_MAX_QUEUES, or the tenant's share of memory. */
static struct pop_labelled *labelled_new(const PGresult *r, const struct pop_call *call)
{
    uint64_t group = call->attempt.target.key.group;
    struct kept_memory kept;
    size_t count = (size_t)PQntuples(r), bytes = count * sizeof(struct pop_entry);
    if (count > LABELS_MAX_QUEUES)
        return NULL;
    for (size_t i = 0; i < count; i++)
        bytes += pg_get_bytes(r, (int)i, 0).n;
    if (!kept_memory_take(call->w->server, call->request->tenant, bytes + count * POP_WATCH_BYTES,
                          &kept))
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

static void resolution_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct resolution *resolution = TABLE_OWNER(job, struct resolution, job);
    struct pop_call *call = resolution->call;
    pacer_ended(&resolution->line->pacer);
    free(resolution);
    if (outcome->status == PG_DONE) {
        pop_wake_set_queues(call, labelled_new(outcome->result, call));
        pop_report(call, (struct pop_claim){.status = CLAIM_RESOLVED});
        return;
    }
    logger_warn("pop", "look for the queues of a namespace or task failed: %s", outcome->text);
    call->wait.set->labels_stale = true;
    pop_wake_suspend(call->wait.set);
    pop_report(call, (struct pop_claim){.status = CLAIM_FAILED});
}

void pop_labels_resolve(struct pop_line *line, struct pop_call *call)
{
    struct resolution *resolution = mem_alloc(sizeof *resolution);
    *resolution = (struct resolution){.job = {.statement = &resolve_statement,
                                              .build = resolution_build,
                                              .done = resolution_done,
                                              .scope = call->request->scope},
                                      .line = line,
                                      .call = call};
    call->wait.set->labels_stale = false;
    pacer_started(&line->pacer);
    pg_lane_submit(call->w->pop_lane, &resolution->job);
}

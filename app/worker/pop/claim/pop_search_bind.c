/* Binds the searches. log_pop_list_v1 takes the entries of one call as log_pop_multi_v1 takes one
 * entry of each call. */
#include "worker/pop/claim/pop_search_bind.h"

#include "log/spread.h"
#include "worker/core/queue_list.h"
#include "worker/pop/claim/pop_bind.h"
#include "worker/pop/claim/pop_size.h"
#include "worker/pop/claim/pop_skips.h"
#include "worker/pop/deliver/pop_rows.h"
#include "worker/pop/wait/pop_wake.h"

#include <stdio.h>

#define SEARCH_COLUMNS POP_COLUMNS("$3[claim]")
#define SEARCH_ARGS    "$2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16, $17, $18"
#define SEARCH_TYPES                                                                               \
    PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT4_ARRAY, PG_INT4_ARRAY, PG_INT4_ARRAY,      \
        PG_TEXT_ARRAY, PG_BOOL_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_BOOL_ARRAY, PG_INT4_ARRAY,  \
        PG_INT4_ARRAY, PG_INT4, PG_INT4, PG_TEXT_ARRAY, PG_BOOL, PG_INT4_ARRAY, PG_BOOL_ARRAY,     \
        PG_BOOL_ARRAY
#define LABELLED_QUEUES  POP_IF_LABELLED("$1", "null", "$1", "$21", "$22")
#define DISCOVER_COLUMNS POP_COLUMNS("$3")

PG_STATEMENT(multi_statement, "claim",
             "select " SEARCH_COLUMNS " from queen.log_pop_multi_v1(" LABELLED_QUEUES
             ", " SEARCH_ARGS ", $23, $19, $20)",
             SEARCH_TYPES, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_BOOL_ARRAY);

PG_STATEMENT(list_statement, "claim_list",
             "select " SEARCH_COLUMNS " from queen.log_pop_list_v1($1, $3, $4, $5, $6, $7, $8, $9,"
             " $10, $11, $13, $14, $15, $16, $18, $19, $20)",
             SEARCH_TYPES);

PG_STATEMENT(discover_statement, "discover",
             "select " DISCOVER_COLUMNS
             " from queen.log_pop_discover_v1($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12,"
             " $13, $14, $15[1], $16, $17, $18, $19)",
             PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4, PG_INT4, PG_INT4, PG_TEXT, PG_BOOL, PG_TEXT,
             PG_TEXT, PG_BOOL, PG_INT4, PG_INT4, PG_INT4, PG_TEXT_ARRAY, PG_INT4, PG_TEXT_ARRAY,
             PG_TEXT_ARRAY, PG_BOOL);

enum { FROM_SIZE = 32, FROM_ROUNDING_MS = 20 };

/* The subscriptionFrom for a group that this search may register. If it wants only new messages,
 * those are the ones since the poll began to wait, not since this attempt. */
static struct slice pop_call_from(const struct pop_call *call, char text[FROM_SIZE])
{
    uint64_t waited = loop_now_ms(call->w->loop) - call->request->started_ms;
    if (!call->request->wait ||
        !(slice_is(call->request->from, "now") ||
          (call->request->from.n == 0 && slice_is(call->request->mode, "new"))) ||
        waited <= FROM_ROUNDING_MS)
        return call->request->from;
    int n = snprintf(text, FROM_SIZE, "now-%llu", (unsigned long long)(waited - FROM_ROUNDING_MS));
    return (struct slice){text, (size_t)n};
}

static void search_bind_bytes(const struct pop_search *search, struct pg_params *params)
{
    const struct worker *w = search->line->w;
    if (search->line == pop_line_of(w->pop, POP_LINE_LARGE)) {
        pg_param_null(params);
        pg_param_int4(params, pop_size_cut(w->pop));
    } else {
        pg_param_int4(params, pop_size_most(w, search->count));
        pg_param_null(params);
    }
}

/* Whether the short statement job_pop_one_v2 can serve the calls. SQL checks that again, so an
 * outdated list of job queues only costs time. */
static bool search_is_one_job(const struct pop_search *search)
{
    const struct pop_call *first = search->calls[0];
    const struct worker *w = first->w;
    if (search->line != pop_line_of(w->pop, POP_LINE_SEARCH) ||
        queue_list_spread(w->spread_queues, first->attempt.target.queue) != SPREAD_JOBS)
        return false;
    if (search->count == 1 && first->attempt.has_job_partition && !first->attempt.job_backlog)
        return !pop_call_auto_commits(first);
    for (size_t i = 0; i < search->count; i++) {
        const struct pop_call *call = search->calls[i];
        const struct pop_entry *at = &call->attempt.target;
        if ((at->batch < at->partitions ? at->batch : at->partitions) != 1 || at->default_batch ||
            pop_call_auto_commits(call) || call->request->kind == POP_OF_PARTITION ||
            !slice_equal(at->queue, first->attempt.target.queue) ||
            !slice_equal(at->group, first->attempt.target.group) ||
            !slice_equal(call->request->namespace, first->request->namespace) ||
            !slice_equal(call->request->task, first->request->task))
            return false;
    }
    return true;
}

/* The call and the entry of the statement's claim i. */
static const struct pop_call *call_of(const struct pop_search *search, size_t i)
{
    return search->calls[search->job.statement == &list_statement ? 0 : i];
}

static const struct pop_entry *entry_of(const struct pop_search *search, size_t i)
{
    const struct pop_call *call = call_of(search, i);
    return call->attempt.step == POP_SEARCH_ONE ? &call->attempt.target
                                                : &call->attempt.entries[pop_search_pick(call, i)];
}

static void search_build(struct pg_job *job, struct pg_params *params)
{
    const struct pop_search *s = TABLE_OWNER(job, struct pop_search, job);
    bool list = job->statement == &list_statement, sized = false, must_exist = false,
         one_in_order = false;
    size_t count = list ? pop_search_count(s->calls[0]) : s->count;
    char from[FROM_SIZE];
    for (size_t i = 0; i < count; i++) {
        sized |= pop_entry_is_sized(entry_of(s, i));
        must_exist |= call_of(s, i)->request->must_exist;
        one_in_order |= entry_of(s, i)->one_in_order;
    }
    PG_ARRAY(params, PG_TEXT, count, entry_of(s, i)->queue);
    PG_ARRAY_IF(params, PG_TEXT, count, call_of(s, i)->request->kind == POP_OF_PARTITION,
                call_of(s, i)->request->partition);
    PG_ARRAY(params, PG_TEXT, count, entry_of(s, i)->group);
    PG_ARRAY(params, PG_INT4, count, entry_of(s, i)->batch);
    PG_ARRAY(params, PG_INT4, count, entry_of(s, i)->partitions);
    PG_ARRAY(params, PG_INT4, count, entry_of(s, i)->lease_seconds);
    PG_ARRAY(params, PG_TEXT, count, pop_call_lease(call_of(s, i)));
    PG_ARRAY(params, PG_BOOL, count, pop_call_auto_commits(call_of(s, i)));
    PG_ARRAY(params, PG_TEXT, count, call_of(s, i)->request->mode);
    PG_ARRAY(params, PG_TEXT, count, pop_call_from(call_of(s, i), from));
    PG_ARRAY_IF(params, PG_BOOL, count, call_of(s, i)->request->conflation != POP_UNSET,
                call_of(s, i)->request->conflation == POP_YES);
    PG_ARRAY(params, PG_INT4, count, pop_wake_hold_ms(call_of(s, i)));
    PG_ARRAY(params, PG_INT4, count, entry_of(s, i)->width);
    search_bind_bytes(s, params);
    if (sized)
        PG_ARRAY_IF(params, PG_TEXT, count, pop_entry_is_sized(entry_of(s, i)),
                    pop_entry_chosen(entry_of(s, i)));
    else
        pg_param_null(params);
    pg_param_bool(params, search_is_one_job(s));
    PG_ARRAY(params, PG_INT4, count, entry_of(s, i)->retry_width);
    if (must_exist)
        PG_ARRAY(params, PG_BOOL, count, call_of(s, i)->request->must_exist);
    else
        pg_param_null(params);
    if (one_in_order)
        PG_ARRAY(params, PG_BOOL, count, entry_of(s, i)->one_in_order);
    else
        pg_param_null(params);
    if (list)
        return;
    pop_bind_labels(params, s->calls, count);
    PG_ARRAY(params, PG_BOOL, count, s->calls[i]->attempt.has_job_partition);
}

static void discover_build(struct pg_job *job, struct pg_params *params)
{
    const struct pop_search *search = TABLE_OWNER(job, struct pop_search, job);
    const struct pop_call *call = search->calls[0];
    char from[FROM_SIZE];
    pg_param_text(params, call->request->namespace);
    pg_param_text(params, call->request->task);
    pg_param_text(params, call->attempt.target.group);
    pg_param_int4(params, call->attempt.target.batch);
    pg_param_int4(params, call->attempt.target.partitions);
    pg_param_int4(params, call->attempt.target.lease_seconds);
    pg_param_text(params, pop_call_lease(call));
    pg_param_bool(params, pop_call_auto_commits(call));
    pg_param_text(params, call->request->mode);
    pg_param_text(params, pop_call_from(call, from));
    if (call->request->conflation == POP_UNSET)
        pg_param_null(params);
    else
        pg_param_bool(params, call->request->conflation == POP_YES);
    pg_param_int4(params, call->attempt.target.width);
    search_bind_bytes(search, params);
    pop_bind_chosen(params, search->calls, 1);
    pg_param_int4(params, call->attempt.target.retry_width);
    if (call->attempt.step == POP_SEARCH_SOME)
        PG_ARRAY(params, PG_TEXT, call->attempt.pick_count,
                 call->attempt.entries[call->attempt.picks[i]].queue);
    else
        pg_param_null(params);
    pop_skips_bind(call, params);
    pg_param_bool(params, !call->request->wait && !call->request->has_looked);
}

void pop_search_prepare(struct pop_search *search, const struct pop_call *first)
{
    bool one = first->attempt.step == POP_SEARCH_ONE,
         discovers = !one && first->request->kind == POP_OF_LABELS;
    search->job.statement = one         ? &multi_statement
                            : discovers ? &discover_statement
                                        : &list_statement;
    search->job.build = discovers ? discover_build : search_build;
    if (discovers)
        search->job.scope = first->request->scope;
}

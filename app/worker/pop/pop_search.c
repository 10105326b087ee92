/* Binds the searches. log_pop_list_v1 takes the entries of one call as log_pop_multi_v1 takes one
 * entry of each call. */
#include "worker/pop/pop_search.h"

#include "log/spread.h"
#include "worker/core/queue_list.h"
#include "worker/pop/pop_park.h"
#include "worker/pop/pop_size.h"
#include "worker/pop/pop_skips.h"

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
             " $13, $14, $15[1], $16, $17, $18)",
             PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4, PG_INT4, PG_INT4, PG_TEXT, PG_BOOL, PG_TEXT,
             PG_TEXT, PG_BOOL, PG_INT4, PG_INT4, PG_INT4, PG_TEXT_ARRAY, PG_INT4, PG_TEXT_ARRAY,
             PG_TEXT_ARRAY);

enum { FROM_SIZE = 32, FROM_ROUNDING_MS = 20 };

/* Where a group that wants only what is new begins on a queue that it meets now. For a call that
 * has waited, "new" is what came since it began to wait. */
static struct slice pop_call_from(const struct pop_call *call, char text[FROM_SIZE])
{
    uint64_t waited = loop_now_ms(call->w->loop) - call->started_ms;
    if (!call->wait ||
        !(slice_is(call->from, "now") || (call->from.n == 0 && slice_is(call->mode, "new"))) ||
        waited <= FROM_ROUNDING_MS)
        return call->from;
    int n = snprintf(text, FROM_SIZE, "now-%llu", (unsigned long long)(waited - FROM_ROUNDING_MS));
    return (struct slice){text, (size_t)n};
}

static void search_bind_bytes(const struct pop_search *search, struct pg_params *params)
{
    const struct worker *w = search->line->pacer.w;
    if (search->line == &w->pop->large) {
        pg_param_null(params);
        pg_param_int4(params, pop_size_cut(w->pop));
    } else {
        pg_param_int4(params, pop_size_most(w, search->count));
        pg_param_null(params);
    }
}

/* Whether the calls are what job_pop_one_v2 serves. An old list of job queues only costs time. */
static bool search_is_one_job(const struct pop_search *search)
{
    const struct pop_call *first = search->calls[0];
    const struct worker *w = first->w;
    if (search->line != &w->pop->searched ||
        queue_list_spread(w->spread_queues, first->at.queue) != SPREAD_JOBS)
        return false;
    if (search->count == 1 && first->has_jobs_turn && !first->jobs_backlog)
        return !first->auto_ack;
    for (size_t i = 0; i < search->count; i++) {
        const struct pop_call *call = search->calls[i];
        const struct pop_entry *at = &call->at;
        if ((at->batch < at->partitions ? at->batch : at->partitions) != 1 || at->default_batch ||
            call->auto_ack || call->kind == POP_OF_PARTITION ||
            !slice_equal(at->queue, first->at.queue) || !slice_equal(at->group, first->at.group) ||
            !slice_equal(call->namespace, first->namespace) ||
            !slice_equal(call->task, first->task))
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
    return call->step == POP_SEARCH_ONE ? &call->at : &call->entries[pop_search_pick(call, i)];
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
        must_exist |= call_of(s, i)->must_exist;
        one_in_order |= entry_of(s, i)->one_in_order;
    }
    PG_ARRAY(params, PG_TEXT, count, entry_of(s, i)->queue);
    PG_ARRAY_IF(params, PG_TEXT, count, call_of(s, i)->kind == POP_OF_PARTITION,
                call_of(s, i)->partition);
    PG_ARRAY(params, PG_TEXT, count, entry_of(s, i)->group);
    PG_ARRAY(params, PG_INT4, count, entry_of(s, i)->batch);
    PG_ARRAY(params, PG_INT4, count, entry_of(s, i)->partitions);
    PG_ARRAY(params, PG_INT4, count, entry_of(s, i)->lease_seconds);
    PG_ARRAY(params, PG_TEXT, count, pop_call_lease(call_of(s, i)));
    PG_ARRAY(params, PG_BOOL, count, call_of(s, i)->auto_ack);
    PG_ARRAY(params, PG_TEXT, count, call_of(s, i)->mode);
    PG_ARRAY(params, PG_TEXT, count, pop_call_from(call_of(s, i), from));
    PG_ARRAY_IF(params, PG_BOOL, count, call_of(s, i)->conflation != POP_UNSAID,
                call_of(s, i)->conflation == POP_YES);
    PG_ARRAY(params, PG_INT4, count, pop_park_hold_ms(call_of(s, i)));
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
        PG_ARRAY(params, PG_BOOL, count, call_of(s, i)->must_exist);
    else
        pg_param_null(params);
    if (one_in_order)
        PG_ARRAY(params, PG_BOOL, count, entry_of(s, i)->one_in_order);
    else
        pg_param_null(params);
    if (list)
        return;
    pop_bind_labels(params, s->calls, count);
    PG_ARRAY(params, PG_BOOL, count, s->calls[i]->has_jobs_turn);
}

static void discover_build(struct pg_job *job, struct pg_params *params)
{
    const struct pop_search *search = TABLE_OWNER(job, struct pop_search, job);
    const struct pop_call *call = search->calls[0];
    char from[FROM_SIZE];
    pg_param_text(params, call->namespace);
    pg_param_text(params, call->task);
    pg_param_text(params, call->at.group);
    pg_param_int4(params, call->at.batch);
    pg_param_int4(params, call->at.partitions);
    pg_param_int4(params, call->at.lease_seconds);
    pg_param_text(params, pop_call_lease(call));
    pg_param_bool(params, call->auto_ack);
    pg_param_text(params, call->mode);
    pg_param_text(params, pop_call_from(call, from));
    if (call->conflation == POP_UNSAID)
        pg_param_null(params);
    else
        pg_param_bool(params, call->conflation == POP_YES);
    pg_param_int4(params, call->at.width);
    search_bind_bytes(search, params);
    pop_bind_chosen(params, search->calls, 1);
    pg_param_int4(params, call->at.retry_width);
    if (call->step == POP_SEARCH_SOME)
        PG_ARRAY(params, PG_TEXT, call->pick_count, call->entries[call->picks[i]].queue);
    else
        pg_param_null(params);
    pop_skips_bind(call, params);
}

void pop_search_prepare(struct pop_search *search, const struct pop_call *first)
{
    bool one = first->step == POP_SEARCH_ONE, discovers = !one && first->kind == POP_OF_LABELS;
    search->job.statement = one         ? &multi_statement
                            : discovers ? &discover_statement
                                        : &list_statement;
    search->job.build = discovers ? discover_build : search_build;
    if (discovers)
        search->job.scope = first->scope;
}

/* Reads the call and the ready board, and changes neither. */
#include "worker/pop/request/pop_result.h"

#include "worker/pop/deliver/pop_rows.h"
#include "worker/pop/wait/pop_set.h"

struct pop_result pop_result_make(const struct pop_call *call, enum pop_outcome outcome)
{
    const struct pop_request *request = call->request;
    struct pop_result result = {.outcome = outcome};
    /* A pop by labels reports conflation only if the request set it. */
    if (request->kind == POP_OF_LABELS && request->conflation == POP_UNSET)
        return result;
    enum pop_policy asked = request->conflation == POP_YES ? POP_CONFLATES : POP_PLAIN;
    enum pop_policy policy = call->attempt.policy;
    if (policy == POP_POLICY_UNKNOWN && call->wait.set != NULL)
        policy = call->wait.set->policy;
    /* An empty answer to a list belongs to none of its groups. */
    if (policy == POP_POLICY_UNKNOWN || (request->kind == POP_OF_LIST && outcome == POP_EMPTY))
        policy = asked;
    result.conflates = policy == POP_CONFLATES;
    result.conflation_differs = request->conflation != POP_UNSET && policy != asked;
    return result;
}

bool pop_result_is_drained(const struct pop_call *call)
{
    const struct pop_request *request = call->request;
    if (!request->wait || !request->uses_board || request->kind == POP_OF_LABELS ||
        call->attempt.leaves_more)
        return false;
    for (size_t i = 0; i < request->count; i++)
        if (!board_is_idle(call->w->shm, request->entries[i].key))
            return false;
    return true;
}

/* Only the rows of jobs say when the next is ready, and they speak for one job partition. */
int64_t pop_result_next_claim_ms(const struct pop_call *call, const PGresult *r, int first,
                                 int last)
{
    int64_t ms = pop_row_is_job(r, first) ? pop_row_retry_ms(r, last - 1) : 0;
    if (ms == 0 || !call->request->single ||
        board_has_ready(call->w->shm, call->attempt.target.key))
        return 0;
    return ms;
}

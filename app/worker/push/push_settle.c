/* Counts the settled items of a call, and decides its outcome. */
#include "worker/push/push_settle.h"

void push_continue(struct push_call *push)
{
    size_t *tally = push->tally;
    memset(push->tally, 0, sizeof push->tally);
    for (size_t i = 0; i < push->count; i++)
        tally[push_call_result(push, i).status]++;
    size_t stored = tally[PUSH_QUEUED] + tally[PUSH_BUFFERED];
    if (push->spool_withheld != NULL) {
        if (stored + tally[PUSH_UNKNOWN] == 0)
            push->done(push, PUSH_CALL_DECLINED);
        else
            push->spool_withheld(push);
        return;
    }
    if (push->refusal.why != PUSH_NOT_REFUSED && stored + tally[PUSH_UNKNOWN] == 0) {
        push->done(push, PUSH_CALL_REFUSED);
        return;
    }
    if (push->lacks_spool && stored + tally[PUSH_UNKNOWN] == 0) {
        push->done(push, PUSH_CALL_SPOOL_OFF);
        return;
    }
    if (push->rest != NULL) {
        push->rest(push);
        return;
    }
    if (push->recheck != NULL && push->recheck(push))
        return;
    WORKER_COUNT(push->w, push_messages, tally[PUSH_QUEUED]);
    WORKER_COUNT(push->w, push_duplicates, tally[PUSH_DUPLICATE]);
    WORKER_COUNT(push->w, push_buffered, tally[PUSH_BUFFERED]);
    WORKER_COUNT(push->w, push_failed, tally[PUSH_FAILED]);
    if (tally[PUSH_UNKNOWN] > 0)
        push->done(push, PUSH_CALL_UNKNOWN);
    else if (stored == 0 && strcmp(push->failure, STORAGE_FULL) == 0)
        push->done(push, PUSH_CALL_STORAGE_FULL);
    else
        push->done(push, PUSH_CALL_SETTLED);
}

void push_item_settle(struct push_item *item, enum push_status status)
{
    struct push_call *push = item->request;
    item->status = status;
    push->turned_back |= status == PUSH_PENDING;
    if (--push->unsettled > 0)
        return;
    if (push->turned_back) {
        push->turned_back = false;
        push->again(push);
    } else {
        push_continue(push);
    }
}

/* It looks with each answer, and not only after a change, because a poll whose statement was
 * running parks later. */
#include "worker/lifecycle/blocking.h"

#include "shm/list_reads.h"
#include "worker/access/block_guard.h"
#include "worker/access/block_wait.h"
#include "worker/core/queue_list.h"
#include "worker/pop/request/pop_engine.h"
#include "worker/wait/long_poll.h"

struct search {
    const struct worker *w;
    bool has_found;
};

/* A request gets its scope just before its handler runs, and is judged again at that moment. */
static void search_connection(const struct fcgi_connection *connection, void *context)
{
    struct search *search = context;
    const struct scope *scope = connection->request != NULL ? scope_of(connection->request) : NULL;
    if (scope != NULL && !search->has_found)
        search->has_found = block_guard_is_suspended(search->w, scope_tenant(scope));
}

void blocking_tend(struct worker *w, uint64_t asked_ms)
{
    struct search search = {.w = w};
    if (w->stopping)
        return;
    block_wait_release(w);
    if (queue_list_is_empty(w->blocks))
        return;
    pop_answer_blocked(w);
    long_polls_end_blocked(w);
    fcgi_server_visit(w->server, search_connection, &search);
    if (!search.has_found)
        list_reads_record_obeyed(&w->slot, asked_ms);
}

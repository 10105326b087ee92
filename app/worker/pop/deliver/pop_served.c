/* A list is copied at its first delivery in an interval. Later ones only replace its served queue.
 */
#include "worker/pop/deliver/pop_served.h"

#include "base/named_timer.h"
#include "pg/periodic.h"
#include "worker/pop/deliver/pop_served_render.h"

#include <stdlib.h>

enum {
    INTERVAL_MS = 15000,
    LEAST_PAUSE_MS = 100,
    NOTED_MAX_BYTES = 2 << 20, /* further lists are left out until the next interval */
};

struct served_list {
    struct table_node node;
    struct served_list *next;
    struct buf json;         /* an open object for list_polls_add_v1 */
    struct buf queue, group; /* of its last delivery */
};

struct pop_served {
    struct pg_periodic periodic;
    struct table table;
    struct served_list *lists;
    size_t bytes;
    struct buf unsent; /* a JSON array, kept until PostgreSQL has it */
};

PG_STATEMENT(add_statement, "list_polls_add", "select queen.list_polls_add_v1($1::jsonb)", PG_TEXT);

static uint64_t served_hash(const struct pop_call *call)
{
    uint64_t hash = 0;
    if (call->request->kind == POP_OF_LABELS)
        return (call->request->queues_hash ^
                table_hash(call->request->task, call->request->scope)) +
               call->request->entries[0].key.group;
    for (size_t i = 0; i < call->request->count; i++)
        hash += call->request->entries[i].key.queue * (call->request->entries[i].key.group | 1);
    return hash;
}

static bool served_equal(const struct table_node *node, const void *hash)
{
    return node->hash == *(const uint64_t *)hash;
}

void pop_served_note(const struct pop_call *call, struct slice queue)
{
    struct pop_served *s = call->w->pop->served;
    uint64_t hash = served_hash(call);
    struct table_node *node = table_find(&s->table, hash, &hash);
    if (node == NULL && s->bytes >= NOTED_MAX_BYTES)
        return;
    struct served_list *list =
        node != NULL ? TABLE_OWNER(node, struct served_list, node) : mem_zalloc(sizeof *list);
    if (node == NULL) {
        pop_served_render_call(&list->json, call);
        table_insert(&s->table, &list->node, hash);
        list->next = s->lists;
        s->lists = list;
        s->bytes += sizeof *list + list->json.n + queue.n + call->attempt.target.group.n;
    }
    buf_clear(&list->queue);
    buf_put_slice(&list->queue, queue);
    buf_clear(&list->group);
    buf_put_slice(&list->group, call->attempt.target.group);
}

static void served_collect(struct pop_served *s)
{
    buf_putc(&s->unsent, '[');
    while (s->lists != NULL) {
        struct served_list *list = s->lists;
        s->lists = list->next;
        buf_put_slice(&s->unsent, buf_slice(&list->json));
        BUF_PUT_LITERAL(&s->unsent, ",\"served\":");
        pop_served_render_pair(&s->unsent, buf_slice(&list->queue), buf_slice(&list->group));
        buf_printf(&s->unsent, "}%c", s->lists != NULL ? ',' : ']');
        table_remove(&s->table, &list->node);
        buf_free(&list->json);
        buf_free(&list->queue);
        buf_free(&list->group);
        free(list);
    }
    s->bytes = 0;
}

static uint64_t served_pause_ms(void)
{
    uint64_t ms = named_timer_ms("list-polls", INTERVAL_MS);
    return ms > LEAST_PAUSE_MS ? ms : LEAST_PAUSE_MS;
}

static uint64_t served_skip(struct pg_job *job)
{
    struct pop_served *s = TABLE_OWNER(job, struct pop_served, periodic.job);
    if (s->unsent.n == 0 && s->lists != NULL)
        served_collect(s);
    return s->unsent.n == 0 ? served_pause_ms() : 0;
}

static void served_build(struct pg_job *job, struct pg_params *params)
{
    pg_param_text(params, buf_slice(&TABLE_OWNER(job, struct pop_served, periodic.job)->unsent));
}

/* A second failure drops the polls, so that they cannot hold up later ones for ever. */
static uint64_t served_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct pop_served *s = TABLE_OWNER(job, struct pop_served, periodic.job);
    if (outcome->status == PG_DONE || s->periodic.failing)
        buf_free(&s->unsent);
    return served_pause_ms();
}

static const struct pg_step served_step = {&add_statement, served_build, served_done,
                                           "polls of several queues were not recorded"};

void pop_served_start(struct worker *w)
{
    struct pop_served *s = w->pop->served = mem_zalloc(sizeof *s);
    s->table.equal = served_equal;
    s->periodic =
        (struct pg_periodic){.first = &served_step, .component = "metrics", .skip = served_skip};
    pg_periodic_start(&s->periodic, w->loop, w->admin_lane);
}

/* The order in which queued calls get their turns. */
#include "worker/pop/claim/pop_line.h"

#include "worker/admission/admission.h"
#include "worker/pop/claim/pop_size.h"

enum { SENDING_LINES = POP_LINE_REFRESH };

/* The calls for one queue, list or namespace, while there are any. */
struct pop_queue {
    struct fair_list calls;
    struct fair_entry entry; /* in its tenant's list */
    struct pop_line *line;
};

static void lines_recheck_memory(struct loop_timer *timer)
{
    const struct pop_lines *lines = TABLE_OWNER(timer, struct pop_lines, room_timer);
    pop_lines_wake(lines->by_id[POP_LINE_LARGE].w->pop);
}

void pop_lines_start(struct pop_engine *engine)
{
    engine->lines = mem_zalloc(sizeof *engine->lines);
    engine->lines->room_timer.fire = lines_recheck_memory;
}

void pop_line_init(struct pop_engine *engine, enum pop_line_id id,
                   void (*fire)(struct loop_task *task))
{
    struct pop_line *line = pop_line_of(engine, id);
    line->fire_task.run = fire;
    line->w = engine->w;
    pacer_init(&line->pacer, engine->w->loop, &line->fire_task);
    line->pacer.consumes = true;
}

enum pop_line_id pop_line_for_step(enum pop_step step)
{
    switch (step) {
    case POP_ASK_BOARD:
        return POP_LINE_BOARD;
    case POP_AWAIT_REFRESH:
        return POP_LINE_REFRESH;
    case POP_SEARCH_ONE:
        return POP_LINE_SEARCH;
    case POP_RESOLVE:
    case POP_SEARCH_SOME:
    case POP_SEARCH_ALL:
        break;
    }
    return POP_LINE_LISTS;
}

static struct pop_queue *line_open_queue(struct pop_line *line, const struct pop_request *request)
{
    struct slice tenant_id = {request->scope.p, request->scope.n > 0 ? UUID_TEXT_SIZE : 0};
    struct slice name = {(const char *)&request->queues_hash, sizeof request->queues_hash};
    struct pop_queue *queue =
        (struct pop_queue *)fair_open(&line->queues, table_hash(tenant_id, name), sizeof *queue);
    if (queue->line == NULL) {
        uint64_t tenant = table_hash(tenant_id, (struct slice){0});
        queue->line = line;
        fair_append(fair_open(&line->tenants, tenant, sizeof(struct fair_list)), &queue->entry);
    }
    return queue;
}

void pop_line_add(enum pop_line_id id, struct pop_call *call, bool front)
{
    struct pop_line *line = pop_line_of(call->w->pop, id);
    struct pop_queue *queue = line_open_queue(line, call->request);
    if (front)
        fair_prepend(&queue->calls, &call->entry);
    else
        fair_append(&queue->calls, &call->entry);
    line->calls++;
    call->queued_ms = loop_now_ms(call->w->loop);
    pacer_arrived(&line->pacer, 1);
    loop_task_queue(call->w->loop, &line->fire_task);
}

void pop_line_remove(struct pop_call *call)
{
    struct pop_queue *queue = (struct pop_queue *)call->entry.list;
    struct pop_line *line = queue->line;
    struct fair_list *tenant = queue->entry.list;
    bool had_turn = call == pop_line_next(line);
    fair_remove(&call->entry);
    line->calls--;
    admission_note_wait(call->w, call->queued_ms);
    if (queue->calls.length == 0) {
        fair_remove(&queue->entry);
        fair_close(&line->queues, &queue->calls);
    } else if (had_turn) {
        fair_remove(&queue->entry);
        fair_append(tenant, &queue->entry);
    }
    if (tenant->length == 0)
        fair_close(&line->tenants, tenant);
    else if (had_turn)
        fair_yield(&line->tenants, tenant);
}

struct pop_call *pop_line_next(const struct pop_line *line)
{
    const struct fair_list *tenant = FAIR_FIRST_LIST(&line->tenants, struct fair_list);
    if (tenant == NULL)
        return NULL;
    return FAIR_FIRST(&FAIR_FIRST(tenant, struct pop_queue)->calls, struct pop_call);
}

bool pop_line_may_fire(struct pop_line *line)
{
    struct pop_engine *engine = line->w->pop;
    if (line->calls == 0)
        return false;
    for (size_t i = 0; i < SENDING_LINES; i++) {
        struct pop_line *other = &engine->lines->by_id[i];
        if (other->pacer.fired_at_us < line->pacer.fired_at_us)
            other->fire_task.run(&other->fire_task);
    }
    /* One of them may have let this line fire in its turn, and emptied it. */
    return line->calls > 0 && pacer_may_start(&line->pacer, line->w->pop_lane) &&
           (line != pop_line_of(engine, POP_LINE_LARGE) || pop_size_has_room(engine));
}

void pop_lines_wake(struct pop_engine *engine)
{
    for (size_t i = 0; i < SENDING_LINES; i++) {
        struct pop_line *line = &engine->lines->by_id[i];
        if (line->calls > 0)
            loop_task_queue(engine->w->loop, &line->fire_task);
    }
}

void pop_lines_visit(struct pop_engine *engine, void (*visit)(struct pop_call *call))
{
    for (size_t i = 0; i < SENDING_LINES; i++) {
        struct fair_list *calls =
            FAIR_FIRST_LIST(&engine->lines->by_id[i].queues, struct fair_list);
        for (struct fair_list *next; calls != NULL; calls = next) {
            next = FAIR_NEXT_LIST(calls, struct fair_list); /* it is freed with its last call */
            struct pop_call *call = FAIR_FIRST(calls, struct pop_call), *after;
            for (; call != NULL; call = after) {
                after = FAIR_NEXT(call, struct pop_call);
                visit(call);
            }
        }
    }
}

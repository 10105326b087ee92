/* The order in which waiting pops are claimed. */
#include "worker/pop/pop_line.h"

#include "worker/pop/pop.h"
#include "worker/pop/pop_size.h"

/* The calls for one queue, list or namespace, while there are any. */
struct pop_queue {
    struct fair_list calls;
    struct fair_entry entry; /* in its tenant's list */
    struct pop_line *line;
};

enum { POP_LINES = 4 };

static struct pop_line *pop_line_at(struct pop_engine *engine, size_t i)
{
    struct pop_line *lines[POP_LINES] = {&engine->searched, &engine->lists, &engine->named,
                                         &engine->large};
    return lines[i];
}

void pop_line_init(struct pop_line *line, struct worker *w, void (*fire)(struct loop_task *task))
{
    line->fire_task.run = fire;
    pacer_init(&line->pacer, w, &w->pop_lane, &line->fire_task);
}

struct fair_list *pop_line_place(struct pop_line *line, const struct pop_call *call)
{
    struct slice id = {call->scope.p, call->scope.n > 0 ? UUID_TEXT_SIZE : 0};
    struct slice name = {(const char *)&call->name, sizeof call->name};
    struct pop_queue *queue =
        (struct pop_queue *)fair_open(&line->queues, table_hash(id, name), sizeof *queue);
    if (queue->line == NULL) {
        uint64_t tenant = table_hash(id, (struct slice){0});
        queue->line = line;
        fair_append(fair_open(&line->tenants, tenant, sizeof(struct fair_list)), &queue->entry);
    }
    line->calls++;
    return &queue->calls;
}

void pop_line_remove(struct pop_call *call)
{
    struct pop_queue *queue = (struct pop_queue *)call->entry.list;
    struct pop_line *line = queue->line;
    struct fair_list *tenant = queue->entry.list;
    bool served = call == pop_line_next(line);
    fair_remove(&call->entry);
    line->calls--;
    if (queue->calls.length == 0) {
        fair_remove(&queue->entry);
        fair_close(&line->queues, &queue->calls);
    } else if (served) {
        fair_remove(&queue->entry);
        fair_append(tenant, &queue->entry);
    }
    if (tenant->length == 0)
        fair_close(&line->tenants, tenant);
    else if (served)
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
    struct pop_engine *engine = line->pacer.w->pop;
    if (line->calls == 0)
        return false;
    for (size_t i = 0; i < POP_LINES; i++) {
        struct pop_line *other = pop_line_at(engine, i);
        if (other->pacer.fired_at_us < line->pacer.fired_at_us)
            other->fire_task.run(&other->fire_task);
    }
    /* One of them may have let this line fire in its turn, and emptied it. */
    return line->calls > 0 && pacer_may_start(&line->pacer) &&
           (line != &engine->large || pop_size_has_room(engine));
}

void pop_lines_wake(struct pop_engine *engine)
{
    for (size_t i = 0; i < POP_LINES; i++) {
        struct pop_line *line = pop_line_at(engine, i);
        if (line->calls > 0)
            loop_task_queue(engine->w->loop, &line->fire_task);
    }
}

/* A queue is freed with its last call. */
void pop_lines_visit(struct pop_engine *engine, void (*visit)(struct pop_call *call))
{
    for (size_t i = 0; i < POP_LINES; i++) {
        struct fair_list *calls =
            FAIR_FIRST_LIST(&pop_line_at(engine, i)->queues, struct fair_list);
        for (struct fair_list *next; calls != NULL; calls = next) {
            next = FAIR_NEXT_LIST(calls, struct fair_list);
            struct pop_call *call = FAIR_FIRST(calls, struct pop_call), *after;
            for (; call != NULL; call = after) {
                after = FAIR_NEXT(call, struct pop_call);
                visit(call);
            }
        }
    }
}

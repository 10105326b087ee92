/* The order in which waiting pops are claimed. */
#include "worker/pop/pop_line.h"

#include "worker/pop/pop.h"
#include "worker/pop/pop_size.h"

#include <stdlib.h>

/* A tenant, or one of its queues, while it has calls in a line. */
struct pop_turn {
    struct table_node node;
    TAILQ_ENTRY(pop_turn) link;
    struct pop_line *line;
    struct pop_turn *tenant; /* of a queue; NULL for a tenant */
    struct pop_turns queues; /* of a tenant; the first is next */
    struct pop_calls calls;  /* of a queue; the first is next */
};

enum { POP_LINES = 4 };

static struct pop_line *pop_line_at(struct pop_engine *engine, size_t i)
{
    struct pop_line *lines[POP_LINES] = {&engine->searched, &engine->discovery, &engine->named,
                                         &engine->large};
    return lines[i];
}

void pop_line_init(struct pop_line *line, struct worker *w, void (*fire)(struct loop_task *task))
{
    TAILQ_INIT(&line->tenants);
    line->fire_task.run = fire;
    fuse_init(&line->fuse, w, &w->pop_lane, &line->fire_task);
}

static struct pop_turns *turn_list(const struct pop_turn *turn)
{
    return turn->tenant != NULL ? &turn->tenant->queues : &turn->line->tenants;
}

static struct pop_turn *turn_get(struct pop_line *line, struct pop_turn *tenant, uint64_t hash)
{
    struct table_node *node = table_find(&line->turns, hash, NULL);
    if (node != NULL)
        return TABLE_OWNER(node, struct pop_turn, node);
    struct pop_turn *turn = mem_alloc(sizeof *turn);
    *turn = (struct pop_turn){.line = line, .tenant = tenant};
    TAILQ_INIT(&turn->queues);
    TAILQ_INIT(&turn->calls);
    TAILQ_INSERT_TAIL(turn_list(turn), turn, link);
    table_insert(&line->turns, &turn->node, hash);
    return turn;
}

struct pop_calls *pop_line_place(struct pop_line *line, const struct pop_call *call)
{
    struct slice id = {call->scope.p, call->scope.n > 0 ? UUID_TEXT_SIZE : 0};
    struct slice name = call->discovery ? call->namespace : call->queue;
    /* The lowest bit keeps a queue from being taken for a tenant. */
    struct pop_turn *tenant = turn_get(line, NULL, table_hash(id, (struct slice){0}) << 1);
    line->calls++;
    return &turn_get(line, tenant, table_hash(id, name) << 1 | 1)->calls;
}

/* Frees a turn that has no calls left. Otherwise moves it to the end, if it was served. */
static void turn_end(struct pop_turn *turn, bool served)
{
    struct pop_turns *list = turn_list(turn);
    if (TAILQ_EMPTY(&turn->calls) && TAILQ_EMPTY(&turn->queues)) {
        TAILQ_REMOVE(list, turn, link);
        table_remove(&turn->line->turns, &turn->node);
        free(turn);
    } else if (served) {
        TAILQ_REMOVE(list, turn, link);
        TAILQ_INSERT_TAIL(list, turn, link);
    }
}

void pop_line_remove(struct pop_call *call)
{
    struct pop_turn *queue = TABLE_OWNER(call->list, struct pop_turn, calls);
    struct pop_turn *tenant = queue->tenant;
    bool served = call == pop_line_next(queue->line);
    TAILQ_REMOVE(&queue->calls, call, link);
    queue->line->calls--;
    turn_end(queue, served);
    turn_end(tenant, served);
}

struct pop_call *pop_line_next(const struct pop_line *line)
{
    const struct pop_turn *tenant = TAILQ_FIRST(&line->tenants);
    return tenant == NULL ? NULL : TAILQ_FIRST(&TAILQ_FIRST(&tenant->queues)->calls);
}

bool pop_line_may_fire(struct pop_line *line)
{
    struct pop_engine *engine = line->fuse.w->pop;
    if (TAILQ_EMPTY(&line->tenants))
        return false;
    for (size_t i = 0; i < POP_LINES; i++) {
        struct pop_line *other = pop_line_at(engine, i);
        if (other->fuse.fired_at_us < line->fuse.fired_at_us)
            other->fire_task.run(&other->fire_task);
    }
    /* One of them may have let this line fire in its turn, and emptied it. */
    return !TAILQ_EMPTY(&line->tenants) && fuse_may_fire(&line->fuse) &&
           (line != &engine->large || pop_size_has_room(engine));
}

void pop_lines_wake(struct pop_engine *engine)
{
    for (size_t i = 0; i < POP_LINES; i++) {
        struct pop_line *line = pop_line_at(engine, i);
        if (!TAILQ_EMPTY(&line->tenants))
            loop_task_queue(engine->w->loop, &line->fire_task);
    }
}

/* The tenant and its queues may be freed with their last calls. */
static void tenant_visit(struct pop_turn *tenant, void (*visit)(struct pop_call *call))
{
    for (struct pop_turn *queue = TAILQ_FIRST(&tenant->queues), *next; queue != NULL;
         queue = next) {
        next = TAILQ_NEXT(queue, link);
        for (struct pop_call *call = TAILQ_FIRST(&queue->calls), *after; call != NULL;
             call = after) {
            after = TAILQ_NEXT(call, link);
            visit(call);
        }
    }
}

void pop_lines_visit(struct pop_engine *engine, void (*visit)(struct pop_call *call))
{
    for (size_t i = 0; i < POP_LINES; i++) {
        struct pop_turn *tenant = TAILQ_FIRST(&pop_line_at(engine, i)->tenants), *next;
        for (; tenant != NULL; tenant = next) {
            next = TAILQ_NEXT(tenant, link);
            tenant_visit(tenant, visit);
        }
    }
}

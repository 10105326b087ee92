/* The lines in which calls wait for a database connection. In a line, tenants take turns, and so do
 * the queues of a tenant; a list counts as one queue. The lines take turns at the connections of
 * the pop lane. */
#ifndef WORKER_POP_LINE_H
#define WORKER_POP_LINE_H

#include "pg/pacer.h"
#include "worker/pop/pop.h"

enum pop_line_id {
    POP_LINE_SEARCH,  /* POP_SEARCH_ONE; many calls share a statement */
    POP_LINE_LISTS,   /* the other searches and POP_RESOLVE; one call in a statement */
    POP_LINE_BOARD,   /* POP_ASK_BOARD; many calls share a statement */
    POP_LINE_LARGE,   /* searches for large answers (pop_size.h); one call in a statement */
    POP_LINE_REFRESH, /* POP_AWAIT_REFRESH; the only line that sends no statement */
    POP_LINE_COUNT,
};

struct pop_line {
    struct worker *w;
    struct fair_queue tenants; /* those with calls; their entries are their queues */
    struct fair_queue queues;  /* their entries are the calls */
    size_t calls;
    struct loop_task fire_task; /* gives the calls their turns, and sends their statement */
    struct pacer pacer;
};

struct pop_lines {
    struct pop_line by_id[POP_LINE_COUNT];
    struct loop_timer room_timer; /* armed while the large line waits for memory */
};

static inline struct pop_line *pop_line_of(const struct pop_engine *engine, enum pop_line_id id)
{
    return &engine->lines->by_id[id];
}

/* Makes the lines. Each then needs pop_line_init() from the file that sends its statements. */
void pop_lines_start(struct pop_engine *engine);
void pop_line_init(struct pop_engine *engine, enum pop_line_id id,
                   void (*fire)(struct loop_task *task));

/* The line in which a call normally waits for that step. */
enum pop_line_id pop_line_for_step(enum pop_step step);

/* For the state machine. The line fires in the event loop's next round, so that the calls of one
 * round share a statement. `front` puts the call before the others of its queue. */
void pop_line_add(enum pop_line_id id, struct pop_call *call, bool front);
void pop_line_remove(struct pop_call *call);

/* The call whose turn it is, or NULL. The turn ends when the call leaves the line. */
struct pop_call *pop_line_next(const struct pop_line *line);

/* Whether the line has calls and may send a statement. It first lets the lines fire that have
 * waited longer. */
[[nodiscard]] bool pop_line_may_fire(struct pop_line *line);

/* Queues the task of each sending line that has calls. */
void pop_lines_wake(struct pop_engine *engine);

/* Visits each call of the sending lines. The function may take that call out of its line, but no
 * other. */
void pop_lines_visit(struct pop_engine *engine, void (*visit)(struct pop_call *call));

#endif

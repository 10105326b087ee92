/* Lines of pops that wait for a claim. In a line, tenants take turns, and so do the queues of a
 * tenant. The lines take turns at the pop lane's connections. */
#ifndef WORKER_POP_LINE_H
#define WORKER_POP_LINE_H

#include "worker/batch/pacer.h"

struct pop_engine;
struct pop_call;

struct pop_line {
    struct fair_queue tenants; /* those with calls; their entries are their queues */
    struct fair_queue queues;  /* their entries are the calls */
    size_t calls;
    struct loop_task fire_task; /* sends the next statement */
    struct pacer pacer;
};

void pop_line_init(struct pop_line *line, struct worker *w, void (*fire)(struct loop_task *task));

/* For pop_call_move(): the list that the call must enter now, and its removal from that list. */
struct fair_list *pop_line_place(struct pop_line *line, const struct pop_call *call);
void pop_line_remove(struct pop_call *call);

/* The call whose turn it is, or NULL. The turn ends when the call leaves the line. */
struct pop_call *pop_line_next(const struct pop_line *line);

/* Whether the line has calls and may send a statement. It first lets the lines fire that have
 * waited longer. */
MUST_CHECK bool pop_line_may_fire(struct pop_line *line);

/* Queues the task of each line that has calls. */
void pop_lines_wake(struct pop_engine *engine);

/* Visits each call of all lines. The function may take its call out of the line, but
 * no other. */
void pop_lines_visit(struct pop_engine *engine, void (*visit)(struct pop_call *call));

#endif

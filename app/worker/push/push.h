/* Pushes. A request flows one way, and the files do not call each other in a circle:
 *
 *   parse    push.c, with push_item.c, push_binary.c and push_gate.c
 *   gather   push_fusion.c by partition, or push_limit.c for queues with maxSize
 *   store    push_flush.c or push_whole.c, or push_spool.c while PostgreSQL is away;
 *            before those, push_delay.c for items with a delay
 *   answer   push_answer.c */
#ifndef WORKER_PUSH_H
#define WORKER_PUSH_H

#include "worker/core/route_call.h"

void push_handle(const struct route_call *c);

#endif

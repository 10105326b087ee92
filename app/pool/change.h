/* Changes of the running workers: scale and reload from the control socket, and a late fit. */
#ifndef POOL_CHANGE_H
#define POOL_CHANGE_H

#include "pool/pool.h"

/* Ends a drain, and starts the first workers. A default number is fitted to the database. */
[[nodiscard]] bool change_start(struct pool *pool, struct generation *next, struct err *err);

/* Accepts one client, carries out its command and answers it. */
void change_serve(struct pool *pool);

/* The reload that a signal has asked for. What queenctl would print goes to stderr. */
void change_reload(struct pool *pool);

/* Replaces a provisional generation, if the database answers now. */
void change_fit(struct pool *pool);

#endif

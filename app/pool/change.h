/* Changes of the running workers: scale and reload from the control socket, and a late fit. */
#ifndef POOL_CHANGE_H
#define POOL_CHANGE_H

#include "pool/pool.h"

/* Accepts one client, carries out its command and answers it. */
void change_serve(struct pool *pool);

/* Replaces a provisional generation, if the database answers now. */
void change_fit(struct pool *pool);

#endif

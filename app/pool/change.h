/* The commands of the control socket: scale and reload. */
#ifndef POOL_CHANGE_H
#define POOL_CHANGE_H

#include "pool/pool.h"

/* Accepts one client, carries out its command and answers it. */
void change_serve(struct pool *pool);

#endif

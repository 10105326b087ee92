/* The shared memory's figures as JSON, for the shared-state route and `queenctl status`. */
#ifndef SHM_SHM_JSON_H
#define SHM_SHM_JSON_H

#include "shm/slots.h"
#include "wire/json_tree.h"

/* Adds the members slots, counters, registry, dedup and board to the object. */
void shm_json_add(struct shm *shm, struct json_object *object);

#endif

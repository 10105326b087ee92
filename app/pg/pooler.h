/* Finds out whether a pooler keeps a server session for each connection. Only then may a connection
 * LISTEN: in a transaction pool, nobody can reach that session again to end it.
 *
 * A client cannot ask for the mode. A pool shares its sessions if a connection's server process
 * changes, or if two connections get the same one. It counts as keeping them once a run of probes
 * has shown neither. All connections of a process lead to the same pooler. */
#ifndef PG_POOLER_H
#define PG_POOLER_H

#include "pg/lane.h"
#include "pg/session.h"

struct connection;

enum {
    /* Two probes on one connection expose a pool that rotates its sessions. A third on another
     * exposes one that reuses the last. */
    POOLER_ROUND = 3,
    POOLER_PROBES = 16 * POOLER_ROUND, /* other clients may hide that in a few rounds */
};

/* Zero at first, but for two different lanes. It must outlive them. */
struct pooler_probe {
    struct pg_lane *lanes[2];
    struct pg_job job;
    unsigned sent, trial;
};

/* Call it regularly. It starts a run if one is due, after which both lanes listen if they may. */
void pooler_probe(struct pooler_probe *probe);

/* The rest is private to app/pg. A pooled connection is set up; it has begun a transaction. */
void pooler_note_connection(const struct connection *c);
void pooler_note_transaction(const struct connection *c, int backend);

enum session_listening pooler_listening(void);

#endif

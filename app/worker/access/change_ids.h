/* Selectors that narrow nothing if they name the change's own target, which only the database can
 * tell. change_guard.h collects them, and the route checks them when it acts. */
#ifndef WORKER_CHANGE_IDS_H
#define WORKER_CHANGE_IDS_H

#include "fcgi/request.h"

enum change_id_kind {
    ID_PARTITION_NAME,
    ID_PARTITION,
    ID_LEASE,
    ID_TRANSACTION,
    ID_OFFSET,
    ID_KINDS
};

/* A list in the request's arena. */
struct change_id {
    const struct change_id *next;
    enum change_id_kind kind;
    struct slice field, value; /* as the client wrote them */
};

/* The parameter of change_ids_check_v1. */
struct slice change_ids_json(const struct change_id *ids, struct arena *arena);

/* For a route whose only kind is ID_PARTITION_NAME. False: refused and answered. */
[[nodiscard]] bool change_ids_admit_partition(const struct change_id *ids, struct slice partition,
                                              struct request *r);

#endif

/* Dead letters: replay by id or by address, purge (contract 2, section 3). Entry points of routes;
 * path parts come decoded. */
#ifndef WORKER_DLQ_H
#define WORKER_DLQ_H

#include "store/store.h"
#include "wire/json_field.h"
#include "worker/call/admin.h"
#include "worker/core/route_call.h"

/* The query parameters that select dead letters for listing, purge and replay; NULL-terminated. */
extern const char *const dlq_filters[];

/* Their places in dlq_filters and in admin_call.text. */
enum {
    DLQ_FILTER_QUEUE,
    DLQ_FILTER_GROUP,
    DLQ_FILTER_PARTITION,
    DLQ_FILTER_FROM,
    DLQ_FILTER_TO,
    DLQ_FILTER_REASON,
    DLQ_FILTER_CAUSE,
    DLQ_FILTERS
};

/* The filters as the first parameters of a statement. DLQ_CAUSE_SQL follows the call's other
 * arguments. */
#define DLQ_FILTER_SQL                                                                             \
    "$1, $2, $3, queen.time_parameter_v1('from', $4), queen.time_parameter_v1('to', $5), $6"
#define DLQ_CAUSE_SQL    "p_cause => $7"
#define DLQ_FILTER_TYPES PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT
void dlq_bind_filters(const struct admin_call *call, struct pg_params *params);

/* Begins the audit record of a call that has read its filters. */
void dlq_audit_filters(struct admin_call *call, const char *action);

/* The first columns of a statement that reads dead letters for a replay. */
#define DLQ_LETTER_SQL "id, message_id, transaction_id, payload"
enum { LETTER_ID, LETTER_MESSAGE_ID, LETTER_TRANSACTION_ID, LETTER_PAYLOAD, LETTER_COLUMNS };
/* Whether the payload of the dead letter l had expired when it was filed. */
#define DLQ_EXPIRED_SQL "l.payload is null and queen.dlq_payload_expired_v1(l.id)"
/* Follows their source, which is called l. `wanted` is a condition. */
#define DLQ_TARGET_SQL(wanted)                                                                     \
    " left join lateral queen.dlq_retry_target_v1(case when " wanted " then l.id end) as t on "    \
    "true"

/* The message that the dead letter in `row` becomes in `queue`. It lives in the arena. */
struct store_message dlq_replay_message(struct worker *w, struct arena *arena, struct slice queue,
                                        const PGresult *r, int row);

/* Gives that message the transaction id of its dead letter. */
void dlq_replay_keep_id(struct store_message *copy, struct arena *arena, const PGresult *r,
                        int row);

/* Reads the fields onlyFailedGroup and keepId, which implies the former. An absent field leaves
 * the caller's default. */
[[nodiscard]] bool dlq_replay_read_target(struct json_value only, struct json_value keep,
                                          bool *only_failed_group, bool *keep_id, struct err *err);

/* True during push maintenance; the request is then answered. */
[[nodiscard]] bool dlq_replay_paused(struct worker *w, struct request *r);

/* POST /api/v1/dlq/:id/replay; the body may name a destination. */
void dlq_handle_replay(const struct route_call *c);
/* POST /api/v1/messages/:partitionId/:transactionId/retry: the newest of the address. */
void dlq_handle_retry(const struct route_call *c);
void dlq_handle_bulk_replay(const struct route_call *c);
void dlq_handle_reasons(const struct route_call *c);
void dlq_handle_list(const struct route_call *c);
void dlq_handle_purge(const struct route_call *c);

#endif

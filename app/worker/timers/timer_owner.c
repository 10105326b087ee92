/* The caller as the owner of timers. */
#include "worker/timers/timer_owner.h"

#include "auth/roles.h"
#include "log/payload_parts.h"
#include "log/segment.h"
#include "worker/access/gate.h"
#include "worker/core/payload.h"

enum { UNOWNED_MESSAGE_ID, UNOWNED_BLOB };

/* A colon ends the sub, so one within it becomes a slash, which no client's sub has. */
static void client_write(const struct caller *caller, struct buf *name)
{
    BUF_PUT_LITERAL(name, "client:");
    for (size_t i = 0; i < caller->subject.n; i++)
        buf_putc(name, caller->subject.p[i] == ':' ? '/' : caller->subject.p[i]);
    buf_printf(name, ":%.*s", SLICE_WHOLE(caller->minter));
}

struct timer_owner timer_owner_of(struct worker *w, struct request *r)
{
    const struct caller *caller = scope_caller(r);
    struct slice subject = caller->subject, user = request_head(r)->user;
    struct buf name = {0};
    if (caller->is_minted) /* a minter can choose any sub, so that alone owns nothing */
        client_write(caller, &name);
    else if (subject.n > 0)
        buf_printf(&name, "sub:%.*s", SLICE_WHOLE(subject));
    else if (user.n > 0)
        buf_printf(&name, "user:%.*s", SLICE_WHOLE(user));
    return (struct timer_owner){.name = payload_keep(request_arena(r), &name),
                                .is_confined = !gate_allows(w->gate, r, ACCESS_READ_WRITE),
                                .may_find_ids = subject.n > 0};
}

void timer_owner_bind_name(const struct timer_owner *owner, struct pg_params *params)
{
    if (owner->name.n > 0)
        pg_param_text(params, owner->name);
    else
        pg_param_null(params);
}

void timer_owner_bind_ids(const struct timer_owner *owner, struct pg_params *params)
{
    if (owner->is_confined)
        PG_ARRAY(params, PG_UUID, owner->id_count, &owner->ids[i]);
    else
        pg_param_null(params);
}

static bool is_callers_message(struct worker *w, const struct request *r, struct slice segment)
{
    struct frame frame;
    struct payload payload;
    struct err err;
    if (!segment_read_frame(w->unpacker, segment, 0, &frame, &err))
        return false;
    payload_open(&frame, &payload);
    return slice_equal(payload.attributes.producer, scope_caller(r)->producer_json);
}

void timer_owner_find_ids(struct timer_owner *owner, struct worker *w, struct request *r,
                          const PGresult *unowned)
{
    size_t known = owner->id_count;
    struct uuid *ids =
        arena_zarray(request_arena(r), known + (size_t)PQntuples(unowned), sizeof *ids);
    for (size_t i = 0; i < known; i++)
        ids[i] = owner->ids[i];
    for (int row = 0; row < PQntuples(unowned); row++)
        if (is_callers_message(w, r, pg_get_bytes(unowned, row, UNOWNED_BLOB)))
            ids[owner->id_count++] = pg_get_uuid(unowned, row, UNOWNED_MESSAGE_ID);
    owner->ids = ids;
    owner->may_find_ids = owner->id_count > known;
}

void timer_owner_refuse(const struct timer_owner *owner, struct worker *w, struct request *r,
                        const char *operation)
{
    struct refusal refusal;
    const char *cause = owner->name.n > 0
                            ? "another caller's timer has this timerKey; choose another key"
                            : "a timer has this timerKey, and a caller with no sub owns none; use "
                              "a token with one (queenctl token --sub NAME), or another key";
    (void)refusal_set(&refusal, 403, GATE_FORBIDDEN, "timers_not_owner", "%s: %s; replacing it %s",
                      operation, cause,
                      roles_needed(&w->settings, ACCESS_READ_WRITE, request_arena(r)));
    refusal_answer(r, &refusal);
}

/* Refuses plain text for encrypted queues, and holds requests back until that can be decided. */
#include "worker/access/key_guard.h"

#include "base/logger.h"
#include "log/cipher.h"
#include "pg/sqlstate.h"
#include "wire/json_write.h"
#include "worker/core/queue_list.h"
#include "worker/core/task_header.h"

enum { LOOK_MS = 20 };

struct held_call {
    struct loop_timer timer;
    struct admin_call *call;
    void (*start)(struct admin_call *call);
};

/* A poll that PostgreSQL refuses must not stop all writes, unless one might store plain text. */
bool key_guard_can_decide(const struct worker *w, const struct request *r)
{
    return queue_lists_cover(w, r) || (queue_lists_refused(w) && !queue_list_needs_key(w) &&
                                       queue_list_age(w->encrypted_queues) != LIST_UNREAD);
}

static void held_call_look(struct loop_timer *timer)
{
    const struct held_call *held = TABLE_OWNER(timer, struct held_call, timer);
    struct admin_call *call = held->call;
    uint64_t now = loop_now_ms(call->w->loop);
    if (key_guard_can_decide(call->w, call->r)) {
        held->start(call);
    } else if (call->pg.job.withdrawn || now >= call->pg.job.deadline_ms) {
        struct pg_outcome outcome = {.status = PG_NOT_SENT, .text = KEY_GUARD_TIMEOUT_TEXT};
        (call->fail != NULL ? call->fail : admin_call_fail)(call, &outcome);
    } else {
        loop_timer_set(call->w->loop, timer, now + LOOK_MS);
    }
}

void key_guard_await(struct admin_call *call, void (*start)(struct admin_call *call))
{
    struct held_call *held = arena_alloc(request_arena(call->r), sizeof *held);
    *held = (struct held_call){.timer.fire = held_call_look, .call = call, .start = start};
    held_call_look(&held->timer);
}

struct slice key_guard_refused_queue(const struct pg_outcome *outcome)
{
    bool refused =
        outcome->status == PG_REFUSED && strcmp(outcome->sqlstate, SQLSTATE_RESULT_NEEDS_KEY) == 0;
    return refused ? slice_of(outcome->text) : (struct slice){0};
}

void key_guard_write(struct request *r, struct slice queue, struct buf *body)
{
    struct buf text = {0};
    LOGGER_EVENT(LOGGER_ERROR, "encryption", "messages refused: set QUEEN_ENCRYPTION_KEY",
                 {"queue", queue}, {"request_id", request_head(r)->id});
    buf_printf(&text,
               "queue \"%.*s\" is encrypted, and this host has no QUEEN_ENCRYPTION_KEY; nothing "
               "was stored; set the key and reload",
               SLICE_ARGS(scope_plain_name(queue)));
    BUF_PUT_LITERAL(body, "{\"error\":");
    json_write_string(body, buf_slice(&text));
    BUF_PUT_LITERAL(body, ",\"code\":\"encryption_key_missing\"}");
    buf_free(&text);
}

void key_guard_answer(struct request *r, struct slice queue)
{
    struct buf body = {0};
    key_guard_write(r, queue, &body);
    request_answer(r, 503, NULL, SLICE_LITERAL("Retry-After: 1\r\n"), &body);
}

bool key_guard_objects(const struct worker *w, const struct request *r, struct slice queue,
                       struct slice stored)
{
    return !worker_has_key(w) && !cipher_is_envelope(stored) &&
           (queue_list_has(w->encrypted_queues, queue) || request_is_of_encrypted_task(r));
}

bool key_guard_refuses(struct worker *w, struct request *r, struct slice queue, struct slice stored)
{
    if (!key_guard_objects(w, r, queue, stored))
        return false;
    key_guard_answer(r, queue);
    return true;
}

bool key_guard_refuses_ephemeral(struct worker *w, struct request *r, struct slice queue)
{
    if (!queue_list_key_is_elsewhere(w))
        return false;
    key_guard_answer(r, queue);
    return true;
}

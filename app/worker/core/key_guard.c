/* Refuses plain text for encrypted queues, and holds requests back until that can be decided. */
#include "worker/core/key_guard.h"

#include "base/logger.h"
#include "log/cipher.h"
#include "wire/json_write.h"
#include "worker/core/admission.h"
#include "worker/core/queue_list.h"

enum {
    LOOK_MS = 10,
    CONNECTED_WAIT_MS = 2000, /* of a push while the database is up: the list is on its way */
};

struct held_request {
    struct loop_timer timer;
    struct worker *w;
    struct request *r;
    uint64_t since_ms;
    bool spools;
    void (*start)(struct request *r);
};

/* Where no host had a key, an old list is enough: otherwise a slow poll would hold up the writes
 * of deployments that use no encryption. */
bool key_guard_can_decide(const struct worker *w)
{
    if (queue_list_key_is_elsewhere(w))
        return queue_list_age(w->encrypted_queues) == LIST_CURRENT;
    return worker_has_key(w) || queue_list_age(w->encrypted_queues) != LIST_UNREAD;
}

static void answer_unavailable(struct request *r, const char *code, struct slice text)
{
    struct buf body = {0};
    BUF_PUT_LITERAL(&body, "{\"error\":");
    json_write_string(&body, text);
    buf_printf(&body, ",\"code\":\"%s\"}", code);
    request_answer(r, 503, NULL, SLICE_LITERAL("Retry-After: 1\r\n"), &body);
}

static void held_request_look(struct loop_timer *timer)
{
    const struct held_request *held = TABLE_OWNER(timer, struct held_request, timer);
    struct worker *w = held->w;
    uint64_t now = loop_now_ms(w->loop);
    int64_t wait_ms =
        pg_lane_connected(w->ack_lane) ? CONNECTED_WAIT_MS : w->settings.push_spool_after_ms;
    bool late = now >= admission_deadline_ms(held->r);
    if (key_guard_can_decide(w) ||
        (held->spools && (late || now >= held->since_ms + (uint64_t)wait_ms)))
        held->start(held->r);
    else if (late)
        answer_unavailable(held->r, "timeout",
                           SLICE_LITERAL("timeout: the database is not available"));
    else
        loop_timer_set(w->loop, timer, now + LOOK_MS);
}

void key_guard_await(struct worker *w, struct request *r, bool spools,
                     void (*start)(struct request *r))
{
    if (key_guard_can_decide(w)) {
        start(r);
        return;
    }
    struct held_request *held = arena_alloc(request_arena(r), sizeof *held);
    *held = (struct held_request){.timer.fire = held_request_look,
                                  .w = w,
                                  .r = r,
                                  .since_ms = loop_now_ms(w->loop),
                                  .spools = spools,
                                  .start = start};
    held_request_look(&held->timer);
}

static void refuse(struct request *r, struct slice queue)
{
    struct buf text = {0};
    LOGGER_EVENT(LOGGER_ERROR, "encryption",
                 "messages refused: set QUEEN_ENCRYPTION_KEY, or run queenctl forget-key",
                 {"queue", queue}, {"request_id", request_head(r)->id});
    buf_printf(&text,
               "queue \"%.*s\" is encrypted, and this host has no QUEEN_ENCRYPTION_KEY; nothing "
               "was stored",
               SLICE_ARGS(scope_plain_name(queue)));
    answer_unavailable(r, "encryption_key_missing", buf_slice(&text));
    buf_free(&text);
}

bool key_guard_refuses(struct worker *w, struct request *r, struct slice queue, struct slice stored)
{
    if (!queue_list_key_is_elsewhere(w) || cipher_is_envelope(stored) ||
        !queue_list_has(w->encrypted_queues, queue))
        return false;
    refuse(r, queue);
    return true;
}

bool key_guard_refuses_ephemeral(struct worker *w, struct request *r, struct slice queue)
{
    if (!queue_list_key_is_elsewhere(w))
        return false;
    refuse(r, queue);
    return true;
}

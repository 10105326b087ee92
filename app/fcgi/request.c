/* What the application sees of a request: accessors, parking. Answers are in answer.c. */
#include "fcgi/head.h"
#include "fcgi/parts.h"

const struct request_head *request_head(const struct request *r)
{
    return &r->head;
}

struct slice request_header(const struct request *r, const char *name)
{
    return head_header(channel_of(r)->fcgi.envp, name);
}

void request_add_header(struct request *r, const char *name, struct slice value)
{
    struct buf *out = &r->answer_headers;
    buf_put_slice(out, slice_of(name));
    BUF_PUT_LITERAL(out, ": ");
    buf_put_slice(out, value);
    for (size_t i = out->n - value.n; i < out->n; i++)
        if (out->p[i] < ' ' || out->p[i] > '~')
            out->p[i] = '?';
    BUF_PUT_LITERAL(out, "\r\n");
}

void request_set_route(struct request *r, struct request_route route)
{
    r->route = route;
}

struct request_route request_route(const struct request *r)
{
    return r->route;
}

size_t request_reserved(const struct request *r)
{
    return r->body_reserved;
}

size_t request_charge(struct request *r, _Atomic uint64_t *gauge)
{
    size_t added = r->body_reserved - r->charged;
    r->gauge = gauge;
    r->charged += added;
    *gauge += added;
    return added;
}

struct slice request_body(const struct request *r)
{
    channel_of(r)->request.input.body_unread = false;
    return buf_slice(&r->body);
}

struct slice request_retain(struct request *r, struct slice text)
{
    bool in_body = (uintptr_t)text.p - (uintptr_t)r->body.p < r->body.n;
    return in_body ? arena_copy(&r->arena, text) : text;
}

struct arena *request_arena(struct request *r)
{
    return &r->arena;
}

void request_set_identity(struct request *r, const void *identity)
{
    r->identity = identity;
}

const void *request_identity(const struct request *r)
{
    return r->identity;
}

void request_set_ticket(struct request *r, void *ticket)
{
    r->ticket = ticket;
}

void *request_ticket(const struct request *r)
{
    return r->ticket;
}

void request_set_state(struct request *r, void *state)
{
    r->state = state;
}

void *request_state(const struct request *r)
{
    return r->state;
}

void request_set_scope(struct request *r, void *scope)
{
    r->scope = scope;
}

void *request_scope(const struct request *r)
{
    return r->scope;
}

void request_set_audit(struct request *r, void *audit)
{
    r->audit = audit;
}

void *request_audit(const struct request *r)
{
    return r->audit;
}

void request_watch_answer(struct request *r, struct request_watch *watch)
{
    r->watch = watch;
}

void request_set_translator(struct request *r, struct request_translator *translator)
{
    r->translator = translator;
}

struct request_translator *request_translator(const struct request *r)
{
    return r->translator;
}

void request_park(struct request *r, void (*gone)(struct request *r))
{
    struct channel *c = channel_of(r);
    buf_free(&r->body);
    body_memory_release(&c->server->memory, c);
    request_park_with_body(r, gone);
}

void request_park_with_body(struct request *r, void (*gone)(struct request *r))
{
    struct channel *c = channel_of(r);
    r->gone = gone;
    c->stage = CHANNEL_PARKED;
    /* A client that has left already is found in the loop's next round: never from inside this
     * call, whose caller has not finished with its request. */
    if (c->watched == 0)
        (void)channel_watch(c, EPOLLRDHUP);
}

void request_unpark(struct request *r)
{
    channel_of(r)->stage = CHANNEL_OPEN;
}

void request_set_waiting(struct request *r, bool waiting)
{
    if (waiting)
        r->running_since_ms = 0;
    else if (r->running_since_ms == 0)
        r->running_since_ms = loop_now_ms(channel_of(r)->server->loop);
}

uint64_t request_running_ms(const struct request *r)
{
    uint64_t since = r->running_since_ms;
    return since != 0 ? loop_now_ms(channel_of(r)->server->loop) - since : 0;
}

bool request_mark_slow(struct request *r)
{
    bool is_first = !r->slow;
    r->slow = true;
    return is_first;
}

void request_on_leave(struct request *r, void (*left)(struct request *r))
{
    struct channel *c = channel_of(r);
    r->left = left;
    if (c->watched == 0)
        (void)channel_watch(c, EPOLLRDHUP);
}

void request_drop(struct request *r)
{
    channel_close(channel_of(r));
}

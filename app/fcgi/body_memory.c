/* Who may read a body now, and who waits. */
#include "fcgi/body_memory.h"

#include "base/clock.h"
#include "fcgi/parts.h"

static bool body_memory_fits(const struct body_memory *m, uint64_t n)
{
    return m->used == 0 || (m->used <= m->max && n <= m->max - m->used);
}

static void body_memory_grant(struct body_memory *m, struct channel *c)
{
    c->request.body_reserved = (size_t)c->request.head.content_length;
    m->used += c->request.body_reserved;
}

static void body_memory_dequeue(struct body_memory *m, struct channel *c)
{
    TAILQ_REMOVE(&m->waiting, c, queue_link);
    loop_timer_cancel(m->loop, &c->patience);
}

static void body_memory_admit(struct loop_task *task)
{
    struct body_memory *m =
        (struct body_memory *)((char *)task - offsetof(struct body_memory, admit));
    struct channel *c;
    while ((c = TAILQ_FIRST(&m->waiting)) != NULL &&
           body_memory_fits(m, c->request.head.content_length)) {
        body_memory_dequeue(m, c);
        body_memory_grant(m, c);
        m->admitted(c);
    }
}

static void body_memory_refuse(struct body_memory *m, struct channel *c)
{
    body_memory_leave(m, c);
    m->refused(c);
}

static void body_memory_tire(struct loop_timer *timer)
{
    struct channel *c = (struct channel *)((char *)timer - offsetof(struct channel, patience));
    body_memory_refuse(&c->server->memory, c);
}

void body_memory_open(struct body_memory *m)
{
    m->admit.run = body_memory_admit;
    TAILQ_INIT(&m->waiting);
}

void body_memory_stop(struct body_memory *m)
{
    m->patience_ms = 0;
    while (!TAILQ_EMPTY(&m->waiting))
        body_memory_refuse(m, TAILQ_FIRST(&m->waiting));
}

void body_memory_close(struct body_memory *m)
{
    loop_task_cancel(m->loop, &m->admit);
}

bool body_memory_take(struct body_memory *m, struct channel *c)
{
    uint64_t n = c->request.head.content_length;
    if (n == 0)
        return true;
    if (body_memory_fits(m, n) && (n <= FCGI_SMALL_BYTES || TAILQ_EMPTY(&m->waiting))) {
        body_memory_grant(m, c);
        return true;
    }
    /* Up to an eighth less, so that those who came together do not leave together. */
    uint64_t jitter = clock_mono_us() % (m->patience_ms / 8 + 1);
    c->patience.fire = body_memory_tire;
    loop_timer_set(m->loop, &c->patience, loop_now_ms(m->loop) + m->patience_ms - jitter);
    TAILQ_INSERT_TAIL(&m->waiting, c, queue_link);
    return false;
}

void body_memory_leave(struct body_memory *m, struct channel *c)
{
    body_memory_dequeue(m, c);
    if (!TAILQ_EMPTY(&m->waiting)) /* a smaller one may be the first now */
        loop_task_queue(m->loop, &m->admit);
}

bool body_memory_grow(struct body_memory *m, struct channel *c, size_t n)
{
    if (n > 0 && m->used > c->request.body_reserved && !body_memory_fits(m, n))
        return false;
    c->request.body_reserved += n;
    m->used += n;
    return true;
}

void body_memory_release(struct body_memory *m, struct channel *c)
{
    m->used -= c->request.body_reserved;
    c->request.body_reserved = 0;
    if (c->request.charged > 0)
        *c->request.gauge -= c->request.charged;
    c->request.charged = 0;
    /* Not at once: we may be inside request_answer(), called by the application's handler. */
    if (!TAILQ_EMPTY(&m->waiting))
        loop_task_queue(m->loop, &m->admit);
}

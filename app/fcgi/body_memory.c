/* Who may read a body now, who waits, and what a waiting request may keep. */
#include "fcgi/body_memory.h"

#include "base/clock.h"
#include "fcgi/kept_memory.h"
#include "fcgi/parts.h"

enum {
    /* A tenant may hold so many times what it leaves free. */
    BODY_SHARE = 7,
    KEPT_SHARE = 3,
    /* Less than a connection's own buffers, so the limit on connections bounds it. An ordinary poll
     * needs no more, and is never refused. */
    KEPT_UNCOUNTED_BYTES = 16384,
    SHORTAGE_MS = 60000,
};

static bool share_allows(size_t times, uint64_t own, uint64_t all, size_t max)
{
    return all <= max && own <= times * (max - all);
}

static void body_memory_note_shortage(struct body_memory *m)
{
    m->short_until_ms = loop_now_ms(m->loop) + SHORTAGE_MS;
}

/* Not at once: we may be inside request_answer(), called by the application's handler. */
static void body_memory_stir(struct body_memory *m)
{
    if (!TAILQ_EMPTY(&m->waiting))
        loop_task_queue(m->loop, &m->admit);
}

/* One tenant can fill the memory with a single body, or with bodies that expand. So those who hold
 * little may exceed it a little. */
static bool body_memory_fits(const struct body_memory *m, const struct request *r, uint64_t n)
{
    bool holds_little = r->account != NULL && r->account->used + n <= m->max / 64;
    return m->used == 0 || m->used + m->kept + n <= m->max + (holds_little ? m->max / 16 : 0);
}

/* A small body, or a tenant's only one, needs no more than room. */
static bool body_memory_is_fair(const struct body_memory *m, const struct request *r, uint64_t n)
{
    const struct memory_account *a = r->account;
    return n <= FCGI_SMALL_BYTES || a == NULL || a->used == 0 ||
           share_allows(BODY_SHARE, a->used + a->kept + n, m->used + m->kept + n, m->max);
}

static void body_memory_grant(struct body_memory *m, struct request *r, size_t n)
{
    r->body_reserved += n;
    m->used += n;
    if (r->account != NULL)
        r->account->used += n;
}

static void body_memory_dequeue(struct body_memory *m, struct channel *c)
{
    TAILQ_REMOVE(&m->waiting, c, queue_link);
    loop_timer_cancel(m->loop, &c->patience);
}

/* Other tenants pass a body that exceeds its tenant's share. That tenant's later large ones do not,
 * or it might never get its turn. */
static struct channel *body_memory_next(struct body_memory *m)
{
    m->round++;
    for (struct channel *c = TAILQ_FIRST(&m->waiting); c != NULL; c = TAILQ_NEXT(c, queue_link)) {
        struct memory_account *a = c->request.account;
        uint64_t n = c->request.head.content_length;
        if (a == NULL || n <= FCGI_SMALL_BYTES ||
            (a->passed_round != m->round && body_memory_is_fair(m, &c->request, n)))
            return body_memory_fits(m, &c->request, n) ? c : NULL;
        a->passed_round = m->round;
    }
    return NULL;
}

static void body_memory_admit(struct loop_task *task)
{
    struct body_memory *m =
        (struct body_memory *)((char *)task - offsetof(struct body_memory, admit));
    struct channel *c;
    while ((c = body_memory_next(m)) != NULL) {
        body_memory_dequeue(m, c);
        body_memory_grant(m, &c->request, (size_t)c->request.head.content_length);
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
    if (body_memory_fits(m, &c->request, n) && body_memory_is_fair(m, &c->request, n) &&
        (n <= FCGI_SMALL_BYTES || TAILQ_EMPTY(&m->waiting))) {
        body_memory_grant(m, &c->request, (size_t)n);
        return true;
    }
    /* Up to an eighth less, so that those who came together do not leave together. */
    uint64_t jitter = clock_mono_us() % (m->patience_ms / 8 + 1);
    c->patience.fire = body_memory_tire;
    loop_timer_set(m->loop, &c->patience, loop_now_ms(m->loop) + m->patience_ms - jitter);
    TAILQ_INSERT_TAIL(&m->waiting, c, queue_link);
    body_memory_note_shortage(m);
    body_memory_stir(m); /* it may pass those that wait */
    return false;
}

void body_memory_leave(struct body_memory *m, struct channel *c)
{
    body_memory_dequeue(m, c);
    body_memory_stir(m); /* a smaller one may be the first now */
}

bool body_memory_grow(struct body_memory *m, struct channel *c, size_t n)
{
    if (n > 0 && m->used > c->request.body_reserved && !body_memory_fits(m, &c->request, n)) {
        body_memory_note_shortage(m);
        return false;
    }
    body_memory_grant(m, &c->request, n);
    return true;
}

void body_memory_release(struct body_memory *m, struct channel *c)
{
    m->used -= c->request.body_reserved;
    if (c->request.account != NULL)
        c->request.account->used -= c->request.body_reserved;
    c->request.body_reserved = 0;
    if (c->request.charged > 0)
        *c->request.gauge -= c->request.charged;
    c->request.charged = 0;
    body_memory_stir(m);
}

static struct memory_account *account_of(struct fcgi_server *server, uint64_t tenant)
{
    return &server->memory.accounts[tenant % MEMORY_ACCOUNTS];
}

void request_set_tenant(struct request *r, uint64_t tenant)
{
    r->account = account_of(channel_of(r)->server, tenant);
}

/* Bodies do not count here: a flood of pushes must not stop the consumers. */
bool kept_memory_take(struct fcgi_server *server, uint64_t tenant, size_t bytes,
                      struct kept_memory *out)
{
    struct body_memory *m = &server->memory;
    struct memory_account *a = account_of(server, tenant);
    *out = (struct kept_memory){0};
    if (bytes <= KEPT_UNCOUNTED_BYTES)
        return true;
    if (!share_allows(KEPT_SHARE, a->kept + bytes, m->kept + bytes, m->max / 2)) {
        body_memory_note_shortage(m);
        return false;
    }
    a->kept += bytes;
    m->kept += bytes;
    *out = (struct kept_memory){server, tenant, bytes};
    return true;
}

void kept_memory_release(struct kept_memory *kept)
{
    if (kept->bytes == 0)
        return;
    account_of(kept->server, kept->tenant)->kept -= kept->bytes;
    kept->server->memory.kept -= kept->bytes;
    body_memory_stir(&kept->server->memory);
    *kept = (struct kept_memory){0};
}

size_t fcgi_server_memory_bytes(const struct fcgi_server *server)
{
    return server->memory.used + server->memory.kept;
}

bool fcgi_server_memory_is_short(const struct fcgi_server *server)
{
    return loop_now_ms(server->loop) < server->memory.short_until_ms;
}

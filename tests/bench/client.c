/* A keep-alive HTTP/1.1 client: one request at a time on a connection. */
#include "client.h"

#include "base/clock.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

static struct buf caller; /* header lines, or empty */
static size_t writes;     /* of all clients, under way */
static bool finishing;

void client_set_caller(const char *token, const char *tenant, const char *headers)
{
    if (token != NULL)
        buf_printf(&caller, "Authorization: Bearer %s\r\n", token);
    if (tenant != NULL)
        buf_printf(&caller, "X-Queen-Tenant: %s\r\n", tenant);
    if (headers != NULL)
        buf_put_slice(&caller, slice_of(headers));
}

/* Starts a request: writes its head, and sends nothing yet. */
static void client_begin(struct client *c, const char *method, struct slice target, size_t body_n,
                         uint64_t due_us)
{
    struct buf *out = &c->connection.out;
    c->connection.sent = 0;
    buf_clear(out);
    buf_put_slice(out, slice_of(method));
    buf_putc(out, ' ');
    buf_put_slice(out, target);
    BUF_PUT_LITERAL(out, " HTTP/1.1\r\nHost: bench\r\n");
    buf_put_slice(out, buf_slice(&caller));
    if (body_n > 0 || strcmp(method, "POST") == 0) {
        buf_put_slice(out, slice_of(c->content_headers));
        BUF_PUT_LITERAL(out, "Content-Length: ");
        buf_put_int(out, (int64_t)body_n);
        BUF_PUT_LITERAL(out, "\r\n");
    }
    BUF_PUT_LITERAL(out, "\r\n");
    c->busy = true;
    c->writing = strcmp(method, "GET") != 0 && !c->polls;
    writes += c->writing;
    c->started_us = due_us != 0 ? due_us : clock_mono_us();
}

void client_send(struct client *c, const char *method, struct slice target, struct slice body,
                 uint64_t due_us)
{
    client_begin(c, method, target, body.n, due_us);
    buf_put_slice(&c->connection.out, body);
    connection_flush(&c->connection);
}

void client_send_file(struct client *c, const char *method, struct slice target,
                      struct file_range body, uint64_t due_us)
{
    client_begin(c, method, target, body.n, due_us);
    c->connection.tail = body;
    connection_flush(&c->connection);
}

static void client_end(struct client *c)
{
    if (c->writing && --writes == 0 && finishing)
        loop_stop(c->connection.loop);
    c->busy = c->writing = false;
}

void client_finish_writes(struct loop *loop)
{
    finishing = true;
    while (writes > 0) /* an answer in the loop's last round may have started another */
        loop_run(loop);
}

void client_abandon(struct client *c)
{
    client_end(c);
    connection_close(&c->connection);
}

/* Value of a header in [head, end), or NULL. */
static const char *client_header(const char *head, const char *end, const char *name)
{
    size_t n = strlen(name);
    for (const char *p = head; p < end;) {
        const char *eol = memchr(p, '\n', (size_t)(end - p));
        if (eol == NULL)
            return NULL;
        if ((size_t)(eol - p) > n && strncasecmp(p, name, n) == 0 && p[n] == ':')
            return p + n + 1;
        p = eol + 1;
    }
    return NULL;
}

/* Joins the chunks in place; true when the last one is there. *size becomes the body's. */
static bool client_dechunk(struct buf *in, size_t at, size_t *size)
{
    char *to = in->p + at;
    const char *p = to, *end = in->p + in->n;
    size_t total = 0;
    /* First check that everything is there: the text must not be moved before. */
    for (const char *scan = p;;) {
        const char *eol = memchr(scan, '\n', (size_t)(end - scan));
        if (eol == NULL)
            return false;
        size_t n = strtoul(scan, NULL, 16);
        if ((size_t)(end - eol - 1) < n + 2)
            return false;
        scan = eol + 1 + n + 2;
        if (n == 0)
            break;
    }
    for (;;) {
        const char *eol = memchr(p, '\n', (size_t)(end - p));
        size_t n = strtoul(p, NULL, 16);
        if (n == 0)
            break;
        memmove(to + total, eol + 1, n);
        total += n;
        p = eol + 1 + n + 2;
    }
    *size = total;
    return true;
}

/* A connection is of no further use if the answer overtook the request's body, or says so. */
static bool client_must_close(const struct connection *connection, const char *head,
                              const char *end)
{
    const char *value = client_header(head, end, "connection");
    return connection->out.n > 0 || connection->tail.n > 0 ||
           (value != NULL && strncasecmp(value, " close", 6) == 0);
}

static void client_received(struct connection *connection)
{
    struct client *c = connection->owner;
    struct buf *in = &connection->in;
    if (in->n < 16)
        return;
    const char *end = memmem(in->p, in->n, "\r\n\r\n", 4);
    if (end == NULL)
        return;
    size_t at = (size_t)(end - in->p) + 4, size = 0;
    int status = atoi(in->p + 9);
    const char *length = client_header(in->p, end + 2, "content-length");
    const char *encoding = client_header(in->p, end + 2, "transfer-encoding");
    if (encoding != NULL) {
        if (!client_dechunk(in, at, &size))
            return;
    } else if (length != NULL) {
        size = strtoul(length, NULL, 10);
        if (in->n - at < size)
            return;
    }
    client_end(c);
    c->retry_after = status == 429 && client_header(in->p, end + 2, "retry-after") != NULL;
    struct buf whole = *in; /* the callback may send again, which must not touch this answer */
    *in = (struct buf){0};
    if (client_must_close(connection, whole.p, end + 2))
        connection_close(connection);
    c->answered(c, status, (struct slice){whole.p + at, size});
    if (in->p == NULL) {
        buf_clear(&whole);
        *in = whole;
    } else {
        buf_free(&whole);
    }
}

static void client_broken(struct connection *connection)
{
    struct client *c = connection->owner;
    bool busy = c->busy;
    client_end(c);
    if (busy)
        c->answered(c, 0, (struct slice){0});
}

void client_init(struct client *c, struct loop *loop, const struct sockaddr_in *address,
                 void (*answered)(struct client *, int, struct slice), void *owner)
{
    *c = (struct client){.answered = answered,
                         .owner = owner,
                         .content_headers = "Content-Type: application/json\r\n"};
    connection_init(&c->connection, loop, address, client_received, client_broken, c);
}

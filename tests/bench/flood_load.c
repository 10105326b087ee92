/* The kinds of request that a flood sends. No message has a transaction id, so a body can be sent
 * again without being a duplicate. */
#include "flood_load.h"

#include <errno.h>
#include <signal.h>
#include <sys/mman.h>
#include <unistd.h>

enum { COPIED_MAX = 16 << 10 }; /* bytes; a larger body is cheaper to send from a file */

struct kind {
    const char *name, *method, *target;
    int turns; /* different bodies for each partition */
    void (*write)(struct bench *b, struct buf *out, int partition, int turn);
    bool (*served)(struct bench *b, int status, struct slice answer);
};

struct flood_load {
    struct bench *b;
    const struct kind *kind;
    struct buf bodies; /* one after the other */
    int file;          /* has the same bytes */
    size_t *starts;    /* of each body, and the end of the last */
    size_t count;
};

static void items_write(struct bench *b, struct buf *out, int partition)
{
    BUF_PUT_LITERAL(out, "\"items\":[");
    for (int i = 0; i < b->messages; i++) {
        buf_printf(out,
                   "%s{\"queue\":\"%s-0\",\"partition\":\"p%d\",\"payload\":", i > 0 ? "," : "",
                   b->prefix, partition);
        bench_payload(b, out);
        buf_putc(out, '}');
    }
    buf_putc(out, ']');
}

static void transaction_write(struct bench *b, struct buf *out, int partition, int turn)
{
    BUF_PUT_LITERAL(out, "{\"operations\":[{\"type\":\"push\",");
    items_write(b, out, partition);
    buf_printf(out,
               "}],\"kv\":[{\"op\":\"put\",\"ns\":\"bench\",\"key\":\"%d-%d\",\"value\":1,"
               "\"ttlSeconds\":3600}]}",
               partition, turn);
}

static void push_write(struct bench *b, struct buf *out, int partition, int turn)
{
    /* Pushes that share a segment must not share their text, or a backlog would compress better. */
    b->text_at = (size_t)turn * (size_t)b->messages * b->payload_size;
    buf_putc(out, '{');
    items_write(b, out, partition);
    buf_putc(out, '}');
}

static void key_write(struct bench *b, struct buf *out, int, int)
{
    BUF_PUT_LITERAL(out, "{\"ttlSeconds\":3600,\"value\":");
    bench_payload(b, out);
    buf_putc(out, '}');
}

static void ephemeral_write(struct bench *b, struct buf *out, int partition, int)
{
    buf_printf(out,
               "{\"queue\":\"%s-0\",\"partition\":\"p%d\",\"messages\":[{\"payload\":", b->prefix,
               partition);
    bench_payload(b, out);
    BUF_PUT_LITERAL(out, "}]}");
}

static bool answer_has(struct bench *b, int status, struct slice answer, const char *text)
{
    if (status / 100 == 2 && memmem(answer.p, answer.n, text, strlen(text)) != NULL)
        return true;
    bench_failed(b, status, answer);
    return false;
}

static bool key_served(struct bench *b, int status, struct slice answer)
{
    return answer_has(b, status, answer, "\"applied\":true");
}

static bool ephemeral_served(struct bench *b, int status, struct slice answer)
{
    return answer_has(b, status, answer, "\"pushed\":1");
}

static const struct kind kinds[] = {
    {"transaction", "POST", "/api/v1/transaction", 100, transaction_write, bench_acked},
    {"push", "POST", "/api/v1/push", 5, push_write, bench_pushed},
    {"key", "PUT", "/api/v1/kv/bench/shared", 1, key_write, key_served},
    {"ephemeral", "POST", "/api/v1/ephemeral/push", 1, ephemeral_write, ephemeral_served},
};

static const struct kind *kind_find(const char *name)
{
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (strcmp(name, kinds[i].name) == 0)
            return &kinds[i];
    die("there is no load %s", name);
}

struct flood_load *flood_load_new(struct bench *b)
{
    struct flood_load *load = mem_zalloc(sizeof *load);
    load->b = b;
    load->kind = kind_find(b->load);
    load->count = (size_t)load->kind->turns * (size_t)b->partitions;
    if (b->expect > 0 && b->expect < load->count)
        load->count = b->expect;
    load->starts = mem_zalloc((load->count + 1) * sizeof *load->starts);
    for (int i = 0; (size_t)i < load->count; i++) {
        load->kind->write(b, &load->bodies, i % b->partitions, i / b->partitions);
        load->starts[i + 1] = load->bodies.n;
    }
    load->file = memfd_create("bodies", MFD_CLOEXEC);
    if (load->file < 0 ||
        write(load->file, load->bodies.p, load->bodies.n) != (ssize_t)load->bodies.n)
        die("cannot store the bodies: %s", strerror(errno));
    (void)signal(SIGPIPE, SIG_IGN);
    return load;
}

void flood_load_send(const struct flood_load *load, struct client *client, uint64_t number,
                     uint64_t due_us)
{
    const size_t *start = &load->starts[number % load->count];
    size_t size = start[1] - start[0];
    struct slice target = slice_of(load->kind->target);
    if (size <= COPIED_MAX)
        client_send(client, load->kind->method, target,
                    (struct slice){load->bodies.p + *start, size}, due_us);
    else
        client_send_file(client, load->kind->method, target,
                         (struct file_range){load->file, (off_t)*start, size}, due_us);
}

bool flood_load_served(const struct flood_load *load, int status, struct slice answer)
{
    return load->kind->served(load->b, status, answer);
}

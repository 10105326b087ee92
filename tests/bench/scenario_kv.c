/* kv: every connection writes new keys. */
#include "bench.h"

static void put_send(struct client *client)
{
    static struct buf target, body; /* copied by client_send */
    struct bench *b = client->owner;
    buf_clear(&target);
    buf_printf(&target, "/api/v1/kv/bench/%llu", (unsigned long long)b->next_id++);
    buf_clear(&body);
    BUF_PUT_LITERAL(&body, "{\"ttlSeconds\":3600,\"value\":");
    bench_payload(b, &body);
    buf_putc(&body, '}');
    client_send(client, "PUT", buf_slice(&target), buf_slice(&body), 0);
}

static void put_answered(struct client *client, int status, struct slice answer)
{
    static const char applied[] = "\"applied\":true";
    struct bench *b = client->owner;
    if (status == 200 && memmem(answer.p, answer.n, applied, sizeof applied - 1) != NULL)
        bench_done(b, STEP_KV, client->started_us, 1);
    else
        bench_failed(b, status, answer);
    if (!b->stopping)
        put_send(client);
}

static void kv_start(struct bench *b)
{
    for (int i = 0; i < b->connections; i++) {
        struct client *client = mem_zalloc(sizeof *client);
        client_init(client, b->loop, &b->address, put_answered, b);
        put_send(client);
    }
}

const struct scenario scenario_kv = {"kv", "every connection puts new keys", kv_start};

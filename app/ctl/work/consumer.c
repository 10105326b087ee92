/* Pop, renewal and ack of one message at a time, and which failures are worth a repeat. */
#include "ctl/work/consumer.h"

#include "ctl/work/deadline.h"
#include "wire/json_write.h"

enum {
    /* A stopping worker lets its polls end. If it hung up, a message that is already on its way
     * would stay leased, and that expiry would count towards maxDeliveries. */
    POLL_MS = 2000,
    REQUEST_TIMEOUT_MS = 15000,
    LEASE_DEFAULT_S = 60,     /* that of a queue which a pop creates */
    LEASE_MAX_S = 30 * 86400, /* the longest renewal */
    LEASE_READ_MIN_MS = 10000,
    LEASE_READ_PAUSE_FACTOR = 100, /* the read is slow on a queue with very many partitions */
};

static enum consumer_result consumer_send(struct consumer *consumer, struct client *client,
                                          const char *method, struct slice body, int64_t timeout_ms)
{
    arena_free(&client->arena);
    client_set_timeout(client, timeout_ms);
    if (client_send(client, method, body))
        return CONSUMER_DONE;
    long status = client->status;
    if (status == 204)
        return CONSUMER_EMPTY;
    if (status != 0 && status != 408 && status != 429 && status < 500)
        return CONSUMER_REFUSED;
    outage_report(&consumer->outage, client->error.text);
    return CONSUMER_UNAVAILABLE;
}

/* A pop does not tell how long its lease lasts, so the worker names the length itself. */
static void consumer_read_lease(struct consumer *consumer, struct client *client)
{
    uint64_t due_ms = consumer->lease_due_ms, start_ms = clock_mono_ms();
    if (start_ms < due_ms ||
        !atomic_compare_exchange_strong(&consumer->lease_due_ms, &due_ms, UINT64_MAX))
        return;
    client_path(client, "resources/queues/:?limit=1", consumer->queue);
    client_set_timeout(client, REQUEST_TIMEOUT_MS);
    int64_t seconds = client_send(client, "GET", (struct slice){0})
                          ? answer_int(client->answer, "options.leaseTime")
                          : 0;
    if (seconds > 0)
        consumer->lease_s = seconds < LEASE_MAX_S ? seconds : LEASE_MAX_S;
    uint64_t pause_ms = (clock_mono_ms() - start_ms) * LEASE_READ_PAUSE_FACTOR;
    consumer->lease_due_ms =
        start_ms + (pause_ms > LEASE_READ_MIN_MS ? pause_ms : LEASE_READ_MIN_MS);
}

void consumer_open(struct consumer *consumer, struct client *client, const char *queue,
                   const char *group)
{
    *consumer = (struct consumer){
        .queue = queue,
        .group = group,
        .outage = {.consequence = "waiting for the broker",
                   .recovery = "the broker is available again"},
        .lease_s = LEASE_DEFAULT_S,
    };
    consumer_read_lease(consumer, client);
}

/* Each message has a lease of its own. It holds the partition, which keeps the order, and it holds
 * no other job back. */
enum consumer_result consumer_pop(struct consumer *consumer, struct client *client, struct job *job)
{
    consumer_read_lease(consumer, client);
    job->lease_s = consumer->lease_s;
    client_path(client, "pop/queue/:?batch=1&subscriptionMode=all&wait=true", consumer->queue);
    client_parameter(client, "consumerGroup", consumer->group);
    client_parameter(client, "timeout", answer_format(&client->arena, "%d", POLL_MS));
    client_parameter(client, "leaseSeconds",
                     answer_format(&client->arena, "%lld", (long long)job->lease_s));
    enum consumer_result result =
        consumer_send(consumer, client, "GET", (struct slice){0}, POLL_MS + REQUEST_TIMEOUT_MS);
    if (result == CONSUMER_DONE && !answer_has(client->answer, "messages")) {
        (void)err_set(&client->error, "the answer is not that of a pop; check --url");
        return CONSUMER_REFUSED;
    }
    if (result == CONSUMER_UNAVAILABLE || result == CONSUMER_REFUSED)
        return result;
    outage_end(&consumer->outage);
    job->lease_end_ms = clock_mono_ms() + (uint64_t)job->lease_s * SECOND_MS;
    job->message = answer_first(client->answer, "messages");
    job->message.raw = arena_copy(&job->arena, job->message.raw);
    return job->message.type == JSON_OBJECT ? CONSUMER_DONE : CONSUMER_EMPTY;
}

bool consumer_renew(struct consumer *consumer, struct client *client, struct job *job)
{
    /* A connection that hangs must leave time for another attempt. */
    int64_t timeout_ms = SECOND_MS + job->lease_s * SECOND_MS / 4;
    uint64_t end_ms = clock_mono_ms() + (uint64_t)job->lease_s * SECOND_MS;
    struct buf body = {0};
    buf_printf(&body, "{\"seconds\":%lld}", (long long)job->lease_s);
    client_path(client, "lease/:/extend", answer_text(&client->arena, job->message, "leaseId"));
    enum consumer_result result =
        consumer_send(consumer, client, "POST", buf_slice(&body),
                      timeout_ms < REQUEST_TIMEOUT_MS ? timeout_ms : REQUEST_TIMEOUT_MS);
    buf_free(&body);
    if (result == CONSUMER_REFUSED)
        outage_report(&consumer->outage, client->error.text);
    if (result != CONSUMER_DONE)
        return false;
    outage_end(&consumer->outage);
    if (answer_is_true(client->answer, "success"))
        job->lease_end_ms = end_ms;
    else
        job->lease_lost = true;
    return !job->lease_lost;
}

static void ack_write(struct buf *body, const struct job *job)
{
    static const char *const ids[] = {"transactionId", "partitionId", "leaseId", "consumerGroup"};
    buf_printf(body, "{\"status\":\"%s\"",
               job->outcome == JOB_COMPLETED                                   ? "completed"
               : job->outcome == JOB_DEAD                                      ? "dlq"
               : job->outcome == JOB_FAILED || job->outcome == JOB_UNAVAILABLE ? "failed"
                                                                               : "retry");
    for (size_t i = 0; i < sizeof ids / sizeof *ids; i++) {
        buf_printf(body, ",\"%s\":", ids[i]);
        buf_put_slice(body, answer_get(job->message, ids[i]).raw);
    }
    if (job->outcome == JOB_FAILED || job->outcome == JOB_UNAVAILABLE || job->outcome == JOB_DEAD) {
        BUF_PUT_LITERAL(body, ",\"error\":");
        json_write_string(body, buf_slice(&job->error));
    }
    if (job->outcome == JOB_POSTPONED)
        buf_printf(body, ",\"delaySeconds\":%lld", (long long)job->delay_s);
    buf_putc(body, '}');
}

/* An ack gets status 200 also while the database is away. Only the item's error tells. */
static bool ack_error_is_final(const char *error)
{
    static const char *const starts[] = {"invalid or expired lease", "already committed",
                                         "unresolvable", "consumer not found"};
    for (size_t i = 0; i < sizeof starts / sizeof *starts; i++)
        if (strncmp(error, starts[i], strlen(starts[i])) == 0)
            return true;
    return false;
}

enum consumer_result consumer_ack(struct consumer *consumer, struct client *client,
                                  const struct job *job, bool *dead)
{
    struct buf body = {0};
    ack_write(&body, job);
    client_path(client, "ack");
    enum consumer_result result =
        consumer_send(consumer, client, "POST", buf_slice(&body), REQUEST_TIMEOUT_MS);
    buf_free(&body);
    if (result != CONSUMER_DONE)
        return result;
    struct json_value item = answer_first(client->answer, "");
    *dead = answer_is_true(item, "dlq");
    if (answer_is_true(item, "success")) {
        outage_end(&consumer->outage);
        return CONSUMER_DONE;
    }
    (void)err_set(&client->error, "%s", answer_text(&client->arena, item, "error"));
    if (ack_error_is_final(client->error.text))
        return CONSUMER_REFUSED;
    outage_report(&consumer->outage, client->error.text);
    return CONSUMER_UNAVAILABLE;
}

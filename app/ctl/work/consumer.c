/* The form of each request, and which failures are worth a repeat. */
#include "ctl/work/consumer.h"

#include "ctl/remote/terminal.h"
#include "ctl/work/deadline.h"
#include "wire/json_write.h"

#include <stdlib.h>

enum { REQUEST_TIMEOUT_MS = 15000, STATE_TIMEOUT_MS = 3000, WAIT_MAX_MS = 60000 };

static bool consumer_add_call(struct consumer *consumer)
{
    struct call *call = mem_zalloc(sizeof *call);
    TAILQ_INIT(&call->acked);
    call->older = consumer->calls;
    consumer->calls = call;
    return client_open(&call->client, &consumer->options);
}

bool consumer_open(struct consumer *consumer, const struct options *options)
{
    *consumer = (struct consumer){
        .outage = {.consequence = "waiting for the broker",
                   .recovery = "the broker is available again"},
        .options = *options,
    };
    if (!consumer_add_call(consumer))
        return false;
    /* Only the first client looks for the broker in this host's settings. */
    consumer->options.value[OPT_URL] =
        arena_cstr(&consumer->arena, client_url(&consumer->calls->client));
    consumer->multi = curl_multi_init();
    return consumer->multi != NULL || terminal_error("cannot initialise libcurl");
}

void consumer_close(struct consumer *consumer)
{
    while (consumer->calls != NULL) {
        struct call *call = consumer->calls;
        consumer->calls = call->older;
        client_close(&call->client);
        buf_free(&call->body);
        free(call);
    }
    curl_multi_cleanup(consumer->multi);
    arena_free(&consumer->arena);
}

bool consumer_has_room(const struct consumer *consumer, enum call_kind kind)
{
    return consumer->busy[kind] < CONSUMER_CALLS_MAX;
}

/* Prefers one that has a connection. NULL if all are busy. */
static struct call *consumer_find_idle(const struct consumer *consumer)
{
    struct call *idle = NULL;
    for (struct call *call = consumer->calls; call != NULL; call = call->older) {
        if (call->connected)
            return call;
        if (!call->busy)
            idle = call;
    }
    return idle;
}

static struct call *consumer_begin(struct consumer *consumer, enum call_kind kind,
                                   struct search search)
{
    struct call *call = consumer_find_idle(consumer);
    if (call == NULL) {
        if (!consumer_add_call(consumer))
            die("out of memory");
        call = consumer->calls;
    }
    consumer->connected -= call->connected;
    call->connected = false;
    call->busy = true;
    call->kind = kind;
    call->search = search;
    call->start_ms = clock_mono_ms();
    buf_clear(&call->body);
    consumer->busy[kind]++;
    consumer->reserved += search.slots;
    if (search.entry_count > 0) {
        size_t bytes = search.entry_count * sizeof *search.entries;
        call->search.entries =
            memcpy(arena_alloc(&call->client.arena, bytes), search.entries, bytes);
    }
    for (size_t i = 0; i < search.entry_count; i++) {
        search.entries[i].source->requests++;
        search.entries[i].source->polls += kind == CALL_POLL;
    }
    call->client.expected_warning = NULL;
    return call;
}

static bool call_pops(const struct call *call)
{
    return call->kind == CALL_POP || call->kind == CALL_POLL;
}

static void consumer_send(struct consumer *consumer, struct call *call, int64_t timeout_ms)
{
    client_set_timeout(&call->client, timeout_ms);
    client_allow_repeat(&call->client, !call_pops(call) && call->kind != CALL_ACK);
    CURL *curl =
        client_prepare(&call->client, call->body.n > 0 ? "POST" : "GET", buf_slice(&call->body));
    curl_easy_setopt(curl, CURLOPT_PRIVATE, call);
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    if (curl_multi_add_handle(consumer->multi, curl) != CURLM_OK)
        die("out of memory");
}

void consumer_read_options(struct consumer *consumer, struct source *source)
{
    struct call *call = consumer_begin(consumer, CALL_OPTIONS, (struct search){.source = source});
    client_path(&call->client, "resources/queues/:?limit=2", source->name);
    consumer_send(consumer, call, REQUEST_TIMEOUT_MS);
}

void consumer_read_groups(struct consumer *consumer, struct search search)
{
    struct call *call = consumer_begin(consumer, CALL_GROUPS, search);
    client_path(&call->client, "consumer-groups?queue=:", search.source->name);
    if (search.slots > 0)
        client_parameter(&call->client, "consumerGroup", search.source->group);
    consumer_send(consumer, call, REQUEST_TIMEOUT_MS);
}

void consumer_read_depth(struct consumer *consumer, struct search search)
{
    struct call *call = consumer_begin(consumer, CALL_DEPTH, search);
    client_path(&call->client, "resources/queues/:/depth?limit=1&group=:&releasing=true",
                search.source->name, search.source->group);
    consumer_send(consumer, call, REQUEST_TIMEOUT_MS);
}

void consumer_read_state(struct consumer *consumer, struct task *task)
{
    struct call *call = consumer_begin(consumer, CALL_STATE, (struct search){0});
    struct job *job = &task->job;
    client_path(&call->client,
                "jobs/:/:?consumerGroup=:&partition=Default&offset=:", task->source->name,
                answer_text(&job->arena, job->message, "transactionId"), task->source->group,
                answer_format(&job->arena, "%lld", answer_int(job->message, "offset")));
    TAILQ_INSERT_TAIL(&call->acked, task, step);
    consumer_send(consumer, call, STATE_TIMEOUT_MS);
}

void consumer_pop(struct consumer *consumer, struct search search, int wait_ms)
{
    struct call *call = consumer_begin(consumer, wait_ms > 0 ? CALL_POLL : CALL_POP, search);
    search_write_pop(&search, wait_ms, &call->client, &call->body);
    consumer_send(consumer, call, wait_ms + REQUEST_TIMEOUT_MS);
}

void consumer_renew(struct consumer *consumer, const struct task *task)
{
    /* A connection that hangs must leave time for another attempt. */
    int64_t timeout_ms = SECOND_MS + task->job.lease_s * SECOND_MS / 4;
    struct call *call = consumer_begin(consumer, CALL_RENEWAL, (struct search){0});
    call->lease_id = arena_cstr(&call->client.arena, slice_of(task->lease_id));
    buf_printf(&call->body, "{\"seconds\":%lld}", (long long)task->job.lease_s);
    client_path(&call->client, "lease/:/extend", task->lease_id);
    consumer_send(consumer, call,
                  timeout_ms < REQUEST_TIMEOUT_MS ? timeout_ms : REQUEST_TIMEOUT_MS);
}

void consumer_beat(struct consumer *consumer, const char *id, struct slice body, int timeout_ms)
{
    struct call *call = consumer_begin(consumer, CALL_HEARTBEAT, (struct search){0});
    buf_put_slice(&call->body, body);
    client_path(&call->client, "workers/:", id);
    consumer_send(consumer, call, timeout_ms);
}

void consumer_ack(struct consumer *consumer, struct tasks *tasks, struct search search)
{
    struct call *call = consumer_begin(consumer, CALL_ACK, search);
    struct buf *body = &call->body;
    BUF_PUT_LITERAL(body, "{\"consumerGroup\":");
    json_write_string(body, slice_of(TAILQ_FIRST(tasks)->source->group));
    BUF_PUT_LITERAL(body, ",\"acknowledgments\":[");
    for (struct task *task; (task = task_take(tasks)) != NULL;) {
        task_write_ack(body, task);
        if (task->job.result.dropped) /* the job's report says so */
            call->client.expected_warning = "result was dropped";
        buf_putc(body, TAILQ_EMPTY(tasks) ? ']' : ',');
        TAILQ_INSERT_TAIL(&call->acked, task, step);
    }
    if (search.slots > 0) {
        BUF_PUT_LITERAL(body, ",\"next\":");
        search_write_next(&search, body);
    }
    buf_putc(body, '}');
    client_path(&call->client, "ack/batch");
    consumer_send(consumer, call, REQUEST_TIMEOUT_MS);
}

static enum consumer_result call_judge(struct call *call, CURLcode code)
{
    struct client *client = &call->client;
    bool done = client_conclude(client, code);
    bool pops = call_pops(call);
    long status = client->status;
    if (done && pops && !answer_has(client->answer, "messages"))
        done = err_set(&client->error, "the answer is not that of a pop; check --url");
    if (done || (pops && status == 204))
        return CONSUMER_DONE;
    if (client->in_doubt && client->answer.type == JSON_ABSENT && call->search.slots > 0) {
        struct err reason = client->error;
        (void)err_set(&client->error,
                      "%s; if the request fetched jobs, they return when their leases end",
                      reason.text);
    }
    return status == 0 || status == 408 || status == 429 || status >= 500 ? CONSUMER_UNAVAILABLE
                                                                          : CONSUMER_REFUSED;
}

static void consumer_end(struct consumer *consumer, struct call *call, CURLcode code)
{
    consumer->busy[call->kind]--;
    consumer->reserved -= call->search.slots;
    for (size_t i = 0; i < call->search.entry_count; i++) {
        call->search.entries[i].source->requests--;
        call->search.entries[i].source->polls -= call->kind == CALL_POLL;
    }
    call->result = call_judge(call, code);
    if (call->kind == CALL_STATE || call->kind == CALL_HEARTBEAT ||
        (call->kind == CALL_OPTIONS && call->search.source->group != NULL))
        return; /* the worker can do without them */
    if (call->result == CONSUMER_UNAVAILABLE ||
        (call->result == CONSUMER_REFUSED && call->kind == CALL_RENEWAL))
        outage_report(&consumer->outage, call->client.error.text);
    else if (call->result == CONSUMER_DONE && call->kind != CALL_ACK)
        outage_end(&consumer->outage);
}

/* What silenced one connection may have silenced the idle ones too. So after a call without an
 * answer they are all closed, and the next try gets a new one. */
static void consumer_release(struct consumer *consumer, struct call *ended)
{
    size_t most = 2 * (CONSUMER_CALLS_MAX + (size_t)consumer->options.argument_count);
    bool answered = ended->client.status != 0;
    for (struct call *call = consumer->calls; !answered && call != NULL; call = call->older) {
        if (call->connected)
            channel_disconnect(&call->client.channel);
        consumer->connected -= call->connected;
        call->connected = false;
    }
    arena_free(&ended->client.arena);
    ended->busy = false;
    ended->connected = answered && consumer->connected < most;
    consumer->connected += ended->connected;
    if (!ended->connected)
        channel_disconnect(&ended->client.channel);
}

bool consumer_is_due(struct consumer *consumer, uint64_t at_ms)
{
    if (at_ms > consumer->now_ms && at_ms < consumer->wake_ms)
        consumer->wake_ms = at_ms;
    return at_ms <= consumer->now_ms;
}

void consumer_wait(struct consumer *consumer, void (*receive)(void *context, struct call *call),
                   void *context)
{
    int count, wait_ms = (int)(consumer->wake_ms - consumer->now_ms);
    CURLMcode code = curl_multi_poll(consumer->multi, NULL, 0, wait_ms, NULL);
    if (code == CURLM_OK)
        code = curl_multi_perform(consumer->multi, &count);
    if (code != CURLM_OK)
        die("libcurl: %s", curl_multi_strerror(code));
    consumer->now_ms = clock_mono_ms();
    consumer->wake_ms = consumer->now_ms + WAIT_MAX_MS;
    for (const CURLMsg *ended; (ended = curl_multi_info_read(consumer->multi, &count)) != NULL;) {
        char *pointer = NULL;
        curl_easy_getinfo(ended->easy_handle, CURLINFO_PRIVATE, &pointer);
        struct call *call = (void *)pointer;
        consumer_end(consumer, call, ended->data.result);
        curl_multi_remove_handle(consumer->multi, ended->easy_handle);
        receive(context, call);
        consumer_release(consumer, call);
    }
}

void consumer_wake(struct consumer *consumer)
{
    curl_multi_wakeup(consumer->multi);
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

enum consumer_result consumer_judge_ack(struct consumer *consumer, struct call *call,
                                        struct json_value item)
{
    struct client *client = &call->client;
    if (call->result != CONSUMER_DONE)
        return call->result;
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

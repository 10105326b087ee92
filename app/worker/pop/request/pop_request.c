/* Decides everything about a pop that follows from its parameters alone. */
#include "worker/pop/request/pop_request.h"

#include "worker/admission/admission.h"

enum {
    POP_DEFAULT_PARTITIONS = 1,
    POP_MAX_WIDTH = 64, /* partitions of a conflating pop */
};

/* Copies the text to *at, and advances that. */
static struct slice request_keep(char **at, struct slice s)
{
    struct slice kept = {*at, s.n};
    if (s.n > 0)
        memcpy(*at, s.p, s.n);
    *at += s.n;
    return kept;
}

/* Whether autopilot may deliver several partitions or jobs in one batch. */
static bool entry_may_widen(const struct pop_queue_params *q, const struct pop_params *p,
                            const struct settings *settings)
{
    if (!p->autopilot || p->kind == POP_OF_PARTITION || p->kind == POP_OF_LABELS)
        return false;
    return settings->autopilot_default_group || !slice_is(q->group, QUEUE_MODE_GROUP);
}

static void entry_set_sizes(struct pop_entry *e, const struct pop_queue_params *q,
                            const struct pop_params *p, const struct settings *settings)
{
    bool no_batch = q->batch == POP_LEFT_OUT, no_partitions = q->partitions == POP_LEFT_OUT;
    e->lease_seconds = (int32_t)q->lease_seconds;
    e->batch = no_batch ? POP_DEFAULT_BATCH : (int32_t)q->batch;
    e->partitions = no_partitions ? POP_DEFAULT_PARTITIONS : (int32_t)q->partitions;
    e->retry_width = !q->batch_retries ? 1 : e->partitions < e->batch ? e->partitions : e->batch;
    e->one_in_order = q->one_in_order;
    e->batch_retries = q->batch_retries;
    e->asked_batch = no_batch ? 0 : e->batch;
    e->asked_partitions = no_partitions ? 0 : e->partitions;
    e->default_batch = p->autopilot && no_batch;
    e->lacks_partitions = q->batch > 1 && no_partitions;
    int32_t width = no_partitions ? e->batch : e->partitions;
    e->width = width < POP_MAX_WIDTH ? width : POP_MAX_WIDTH;
    if (!entry_may_widen(q, p, settings))
        return;
    if (no_batch)
        e->batch = 0;
    if (no_partitions) {
        e->lacks_partitions = false;
        e->chose_partitions = e->batch == 1;
        e->partitions = e->chose_partitions ? 1 : 0;
    }
}

/* Such an entry shares the text of the group's name with the entry before it. */
static bool entry_repeats_group(const struct pop_params *p, size_t i)
{
    return i > 0 && slice_equal(p->queues[i].group, p->queues[i - 1].group);
}

struct holder pop_request_holder(const struct request *client, const struct pop_params *p)
{
    if (p->auto_ack)
        return (struct holder){0};
    return p->consumer.n == 0 && p->acked_lease.n > 0 ? holder_after(client, p->acked_lease)
                                                      : holder_of(client, p->consumer);
}

size_t pop_request_bytes(const struct request *client, const struct pop_params *p)
{
    size_t bytes = sizeof(struct pop_request) + scope_text(scope_of(client)).n + p->partition.n +
                   p->from.n + p->namespace.n + p->task.n + pop_request_holder(client, p).name.n;
    for (size_t i = 0; i < p->count; i++)
        bytes += sizeof(struct pop_entry) + p->queues[i].queue.n +
                 (entry_repeats_group(p, i) ? 0 : p->queues[i].group.n);
    return bytes;
}

static void request_copy_entries(struct pop_request *request, const struct pop_params *p,
                                 const struct settings *settings, char **text)
{
    const struct slice none = {0};
    request->count = p->count;
    for (size_t i = 0; i < p->count; i++) {
        struct pop_entry *e = &request->entries[i];
        e->queue = request_keep(text, p->queues[i].queue);
        e->group = entry_repeats_group(p, i) ? e[-1].group : request_keep(text, p->queues[i].group);
        e->key.queue = p->kind == POP_OF_LABELS ? 0 : table_hash(e->queue, none);
        e->key.group = table_hash(e->group, none);
        entry_set_sizes(e, &p->queues[i], p, settings);
        request->queues_hash += e->key.queue;
    }
    if (p->kind == POP_OF_LABELS)
        request->queues_hash = table_hash(p->namespace, none);
}

static bool request_uses_board(const struct pop_request *request, const struct worker *w)
{
    const struct pop_entry *first = &request->entries[0];
    if (!w->settings.ready_board || request->kind == POP_OF_PARTITION ||
        request->conflation == POP_YES)
        return false;
    /* Only a search can report whether the groups of all the labelled queues conflate. */
    if (request->kind == POP_OF_LABELS)
        return request->wait && request->conflation == POP_UNSET;
    return request->trusts_board || (request->single && first->partitions > 0 && first->batch > 0);
}

void pop_request_copy(struct pop_request *request, const struct worker *w,
                      const struct request *client, const struct pop_params *p)
{
    char *text = (char *)(request->entries + p->count);
    request->kind = p->kind;
    request->wait = p->wait;
    request->auto_ack = p->auto_ack;
    request->of_ack = p->of_ack;
    request->must_exist = p->must_exist;
    request->of_sqs = p->of_sqs;
    request->has_looked = p->has_looked;
    request->conflation = p->conflation;
    request->mode = p->mode;
    request->tenant = admission_tenant(client);
    request->stop_key = p->stop_key;
    request->started_ms = loop_now_ms(w->loop);
    request_copy_entries(request, p, &w->settings, &text);
    request->partition = request_keep(&text, p->partition);
    request->from = request_keep(&text, p->from);
    request->namespace = request_keep(&text, p->namespace);
    request->task = request_keep(&text, p->task);
    request->holder = pop_request_holder(client, p);
    request->holder.name = request_keep(&text, request->holder.name);
    request->scope = request_keep(&text, scope_text(scope_of(client)));

    request->single = p->count == 1 && p->kind != POP_OF_LABELS;
    request->trusts_board = p->wait || (p->of_ack && p->kind == POP_OF_LIST);
    request->uses_board = request_uses_board(request, w);
}

void pop_request_recall(const struct pop_request *request, struct arena *arena,
                        struct pop_params *p)
{
    p->count = request->count;
    p->queues = arena_zarray(arena, p->count, sizeof *p->queues);
    for (size_t i = 0; i < p->count; i++) {
        const struct pop_entry *e = &request->entries[i];
        p->queues[i] = (struct pop_queue_params){
            .queue = e->queue,
            .group = e->group,
            .batch = e->asked_batch > 0 ? e->asked_batch : POP_LEFT_OUT,
            .partitions = e->asked_partitions > 0 ? e->asked_partitions : POP_LEFT_OUT,
            .lease_seconds = e->lease_seconds,
            .batch_retries = e->batch_retries,
            .one_in_order = e->one_in_order};
    }
}

/* The skipped queues of a list or of labels end together, a while after the last was added. */
#include "worker/pop/claim/pop_skips.h"

#include "fcgi/request_input.h"
#include "wire/input.h"
#include "worker/pop/claim/pop_attempt.h"

#include <stdlib.h>

enum { SKIP_MS = 5000 }; /* the Retry-After of a pop of one such queue */

struct skip {
    uint64_t queue;
    uint64_t serial; /* rises with each skip of the worker */
    struct slice name;
    const char *reason;
};

struct pop_skips {
    struct table_node node; /* in pop_engine.skips */
    struct pop_engine *engine;
    struct loop_timer end;
    struct arena texts;
    struct buf list; /* struct skip */
};

static size_t skips_count(const struct pop_skips *skips)
{
    return skips == NULL ? 0 : skips->list.n / sizeof(struct skip);
}

static const struct skip *skips_at(const struct pop_skips *skips, size_t i)
{
    return (const struct skip *)(const void *)skips->list.p + i;
}

/* skips_count() if it is not there. */
static size_t skips_index(const struct pop_skips *skips, uint64_t queue)
{
    size_t i = 0;
    while (i < skips_count(skips) && skips_at(skips, i)->queue != queue)
        i++;
    return i;
}

static uint64_t skips_key(const struct pop_call *call)
{
    uint64_t key =
        call->request->queues_hash + table_hash(call->request->task, call->request->scope);
    for (size_t i = 0; i < call->request->count; i++)
        key += table_hash(call->request->entries[i].queue, call->request->entries[i].group);
    return key;
}

static struct pop_skips *skips_find(const struct pop_call *call)
{
    const struct table *all = &call->w->pop->skips;
    struct table_node *node = all->count == 0 ? NULL : table_find(all, skips_key(call), NULL);
    return node == NULL ? NULL : TABLE_OWNER(node, struct pop_skips, node);
}

bool pop_skips_have(const struct pop_skips *skips, uint64_t queue)
{
    return skips_index(skips, queue) < skips_count(skips);
}

const struct pop_skips *pop_skips_of(const struct pop_call *call)
{
    const struct pop_skips *skips = skips_find(call);
    for (size_t i = 0; i < call->attempt.count; i++)
        if (!pop_skips_have(skips, call->attempt.entries[i].key.queue))
            return skips;
    return call->attempt.count == 0 ? skips : NULL; /* only SQL knows the queues of these labels */
}

static void skips_end(struct loop_timer *timer)
{
    struct pop_skips *skips = TABLE_OWNER(timer, struct pop_skips, end);
    table_remove(&skips->engine->skips, &skips->node);
    arena_free(&skips->texts);
    buf_free(&skips->list);
    free(skips);
}

bool pop_skips_add(const struct pop_call *call, struct slice queue, const char *reason)
{
    if (call->request->single)
        return false;
    struct pop_skips *skips = skips_find(call);
    uint64_t hash = table_hash(queue, (struct slice){0});
    if (pop_skips_have(skips, hash))
        return skips_at(skips, skips_index(skips, hash))->serial > call->attempt.skips_serial;
    if (skips == NULL) {
        skips = mem_zalloc(sizeof *skips);
        skips->engine = call->w->pop;
        skips->end.fire = skips_end;
        table_insert(&skips->engine->skips, &skips->node, skips_key(call));
    }
    static uint64_t serial;
    struct skip skip = {hash, ++serial, arena_copy(&skips->texts, queue),
                        arena_cstr(&skips->texts, slice_of(reason))};
    buf_put(&skips->list, &skip, sizeof skip);
    loop_timer_set(call->w->loop, &skips->end, loop_now_ms(call->w->loop) + SKIP_MS);
    return true;
}

static void skips_pick_rest(struct pop_call *call, const struct pop_skips *skips)
{
    pop_attempt_clear_picks(&call->attempt);
    call->attempt.step = POP_SEARCH_SOME;
    for (size_t i = 0; i < call->attempt.count; i++)
        if (!pop_skips_have(skips, call->attempt.entries[i].key.queue))
            call->attempt.picks[call->attempt.pick_count++] = (uint32_t)i;
}

void pop_skips_apply(struct pop_call *call)
{
    const struct pop_skips *all = skips_find(call);
    call->attempt.skips_serial = all == NULL ? 0 : skips_at(all, skips_count(all) - 1)->serial;
    const struct pop_skips *skips = all == NULL ? NULL : pop_skips_of(call);
    for (size_t i = 0; i < skips_count(skips) && call->client != NULL; i++)
        request_warn(call->client, "the queue \"%.*s\" was skipped: %s",
                     INPUT_QUOTE(scope_plain_name(skips_at(skips, i)->name)),
                     skips_at(skips, i)->reason);
    if (skips != NULL && call->request->kind == POP_OF_LIST && call->attempt.step == POP_SEARCH_ALL)
        skips_pick_rest(call, skips);
}

void pop_skips_bind(const struct pop_call *call, struct pg_params *params)
{
    const struct pop_skips *skips = pop_skips_of(call);
    if (skips == NULL)
        pg_param_null(params);
    else
        PG_ARRAY(params, PG_TEXT, skips_count(skips), skips_at(skips, i)->name);
}

/* A transaction as one statement: the parameters of log_transaction_call_v3. */
#include "shm/lease_index.h"
#include "worker/ack/ack_hash_params.h"
#include "worker/append/push_prepare.h"
#include "worker/transaction/transaction_build.h"

enum { LEASE_PARTITIONS_MAX = 100000 }; /* beyond these, a scan of all cursors costs no more */

/* Each row lists the fields of its type in sql/schema.sql. $1 to $5 are those of store_bind(). */
const struct pg_statement transaction_statement = {
    .name = "transaction",
    .sql = "select outcome, state, error, detail from queen.log_transaction_call_v3("
           "p_segments => $1, p_push_blobs => $2, p_request_id => $3, p_retry => $4,"
           " p_pushes => row($6, $7, $8, $9, $44, $45),"
           " p_kv => row($10::jsonb, $11),"
           " p_timers => row($12, $13, $14, $15, $16, $17, $18, $19, $21::jsonb, $22),"
           " p_timer_blobs => $20,"
           " p_acks => row($23, $24, $25, $26, $27, $28, $29, $30, $31::jsonb, $32),"
           " p_letters => row($33, $34, $35, $36, $37, $38),"
           " p_positions => $39::jsonb,"
           " p_limits => row($40, $41, $42, $43),"
           " p_timers_granted => $46::jsonb[])",
    .param_count = 46,
    .types = {/* pushes, with their conditions and unique keys */
              STORE_TYPES, PG_INT8_ARRAY, PG_UUID_ARRAY, PG_BYTEA_ARRAY, PG_UUID_ARRAY,
              /* key/value */
              PG_TEXT, PG_TEXT_ARRAY,
              /* timers, with their flows and the members */
              TIMER_PARAM_TYPES, PG_TEXT, PG_INT4_ARRAY,
              /* acks, with their errors and the partitions of the leases */
              PG_TEXT_ARRAY, PG_UUID_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT8_ARRAY,
              PG_INT4_ARRAY, PG_BYTEA_ARRAY, PG_TEXT_ARRAY, PG_TEXT, PG_UUID_ARRAY,
              /* dead letters */
              PG_INT4_ARRAY, PG_INT8_ARRAY, PG_UUID_ARRAY, PG_BYTEA_ARRAY, PG_BYTEA_ARRAY,
              PG_TEXT_ARRAY,
              /* positions, limits */
              PG_TEXT, PUSH_ROOM_TYPES,
              /* the pushes' previousTs */
              PG_INT8_ARRAY, PG_TIMESTAMPTZ_ARRAY,
              /* the timers' granted partitions */
              PG_TEXT_ARRAY}};

void transaction_build_hashes(const struct transaction *t, struct pg_params *params)
{
    struct buf marks = {0};
    pg_array_begin(params, PG_BYTEA);
    for (size_t at = 0; at < t->request.cursor_count; at++) {
        const struct txn_cursor *c = t->request.cursors[at];
        buf_clear(&marks);
        for (size_t i = 0; i < c->count; i++)
            buf_put(&marks, c->acks[i]->hash.bytes, TXN_HASH_SIZE);
        pg_array_bytes(params, buf_slice(&marks));
    }
    pg_array_end(params);
    buf_free(&marks);
}

/* The status letters of each cursor. */
static void build_statuses(const struct transaction *t, struct pg_params *params)
{
    static const char letters[] = {
        [ACK_COMPLETED] = 'c', [ACK_FAILED] = 'f', [ACK_RETRY] = 'r', [ACK_DLQ] = 'd'};
    struct buf marks = {0};
    pg_array_begin(params, PG_TEXT);
    for (size_t at = 0; at < t->request.cursor_count; at++) {
        const struct txn_cursor *c = t->request.cursors[at];
        buf_clear(&marks);
        for (size_t i = 0; i < c->count; i++)
            buf_putc(&marks, letters[c->acks[i]->status]);
        pg_array_bytes(params, buf_slice(&marks));
    }
    pg_array_end(params);
    buf_free(&marks);
}

static void build_acks(const struct transaction *t, struct pg_params *params)
{
    pg_array_begin(params, PG_TEXT);
    for (size_t i = 0; i < t->request.lease_count; i++)
        pg_array_bytes(params, t->request.leases[i]);
    if (t->request.names_leases && t->request.lease_count == 0)
        pg_array_bytes(params, SLICE_LITERAL("")); /* leases are named, none of them can be held */
    pg_array_end(params);
    struct txn_cursor *const *c = t->request.cursors;
    PG_ARRAY(params, PG_UUID, t->request.cursor_count, &c[i]->partition_id);
    PG_ARRAY(params, PG_TEXT, t->request.cursor_count, c[i]->group);
    PG_ARRAY(params, PG_TEXT, t->request.cursor_count, c[i]->lease);
    PG_ARRAY_IF(params, PG_INT8, t->request.cursor_count, c[i]->recognised, c[i]->batch.batch_end);
    PG_ARRAY_IF(params, PG_INT4, t->request.cursor_count, c[i]->recognised,
                (int32_t)c[i]->batch.message_count);
    transaction_build_hashes(t, params);
    build_statuses(t, params);
}

static void build_dead_letters(const struct transaction *t, struct pg_params *params)
{
    const struct txn_dead_letter *d = t->attempt.dead_letters;
    PG_ARRAY(params, PG_INT4, t->attempt.dead_count, (int32_t)d[i].cursor + 1);
    PG_ARRAY(params, PG_INT8, t->attempt.dead_count, d[i].letter.offset);
    PG_ARRAY_IF(params, PG_UUID, t->attempt.dead_count, d[i].letter.readable,
                &d[i].letter.message_id);
    PG_ARRAY(params, PG_BYTEA, t->attempt.dead_count, d[i].letter.transaction_id);
    PG_ARRAY_IF(params, PG_BYTEA, t->attempt.dead_count, d[i].letter.readable, d[i].letter.payload);
    PG_ARRAY(params, PG_TEXT, t->attempt.dead_count, d[i].letter.reason);
}

/* NULL unless SQL needs them and the lease index knows them all. */
static void build_lease_partitions(const struct transaction *t, struct pg_params *params)
{
    struct buf one = {0}, all = {0};
    bool known = transaction_seeks_leases(&t->request);
    for (size_t i = 0; known && i < t->request.lease_count; i++) {
        buf_clear(&one);
        known = lease_index_find(t->w->shm, lease_index_key(t->request.leases[i], t->pg.job.scope),
                                 &one) &&
                all.n < LEASE_PARTITIONS_MAX * sizeof(struct uuid);
        buf_put_slice(&all, buf_slice(&one));
    }
    if (known) {
        pg_array_begin(params, PG_UUID);
        for (size_t at = 0; at < all.n; at += sizeof(struct uuid))
            pg_array_bytes(params, (struct slice){all.p + at, sizeof(struct uuid)});
        pg_array_end(params);
    } else {
        pg_param_null(params);
    }
    buf_free(&one);
    buf_free(&all);
}

/* Each member of a merged transaction is exempt only through its own acks. */
static void build_limits(const struct transaction *t, struct pg_params *params)
{
    const struct push_demand *demands[BATCH_MAX_MEMBERS] = {&t->limit.demand};
    size_t count = !t->attempt.limited ? 0 : t->batch != NULL ? t->batch->count : 1;
    for (size_t i = 0; i < count && t->batch != NULL; i++)
        demands[i] = &transaction_of_member(t->batch->members[i])->limit.demand;
    push_room_bind(demands, count, params);
}

/* NULL unless there is a nack, a result or an offset. */
static void build_errors(const struct transaction *t, struct pg_params *params)
{
    bool needed = false;
    for (size_t i = 0; i < t->request.cursor_count; i++)
        for (size_t k = 0; k < t->request.cursors[i]->count; k++)
            needed |= !t->request.cursors[i]->all_completed ||
                      t->request.cursors[i]->acks[k]->result.p != NULL ||
                      t->request.cursors[i]->acks[k]->names_offset;
    if (!needed) {
        pg_param_null(params);
        return;
    }
    struct buf json = {0};
    for (size_t i = 0; i < t->request.cursor_count; i++) {
        buf_putc(&json, i == 0 ? '[' : ',');
        ack_errors_write(&json, t->request.cursors[i]->acks, t->request.cursors[i]->count);
    }
    buf_putc(&json, ']');
    pg_param_text(params, buf_slice(&json));
    buf_free(&json);
}

/* The stored jobs that make pushes duplicates. */
static void build_keys(const struct transaction *t, struct pg_params *params)
{
    const struct push_key **keys = (const struct push_key **)arena_zarray(
        request_arena(t->r), t->request.push_count, sizeof *keys);
    size_t count = 0;
    for (size_t i = 0; t->attempt.checks_keys && i < t->request.push_count; i++)
        if (push_key_is_held(&t->request.pushes[i]))
            keys[count++] = t->request.pushes[i].key;
    PG_ARRAY(params, PG_BYTEA, count, keys[i]->digest);
    PG_ARRAY(params, PG_UUID, count, &keys[i]->holder->message.id);
}

/* Lets SQL tell whether the member that repeats a delayed message has also acked it. */
static void build_members(const struct transaction *t, struct pg_params *params)
{
    if (t->batch == NULL || t->request.timers.count == 0) {
        pg_param_null(params);
        return;
    }
    pg_array_begin(params, PG_INT4);
    for (size_t i = 0; i < t->batch->count; i++)
        for (size_t n = transaction_of_member(t->batch->members[i])->request.timers.count; n > 0;
             n--)
            pg_array_int4(params, (int32_t)i);
    for (size_t i = 0; i < t->batch->count; i++)
        for (size_t n = transaction_of_member(t->batch->members[i])->request.cursor_count; n > 0;
             n--)
            pg_array_int4(params, (int32_t)i);
    pg_array_end(params);
}

static void make_segments(struct transaction *t)
{
    struct arena *arena = request_arena(t->r);
    size_t count = 0;
    const struct store_segment *stored = t->attempt.segments =
        push_groups_segments(arena, t->attempt.groups, t->attempt.group_count);
    t->attempt.segment_count = t->attempt.group_count;
    if (t->request.timers.count == 0)
        return;
    const struct store_segment *probes =
        push_items_probes(arena, t->request.pushes, t->request.push_count, &count);
    t->attempt.segment_count += count;
    t->attempt.segments =
        arena_zarray(arena, t->attempt.segment_count, sizeof *t->attempt.segments);
    for (size_t i = 0; i < t->attempt.segment_count; i++)
        t->attempt.segments[i] =
            i < t->attempt.group_count ? stored[i] : probes[i - t->attempt.group_count];
}

void transaction_build(struct pg_job *job, struct pg_params *params)
{
    struct transaction *t = TABLE_OWNER(job, struct transaction, pg.job);
    if (t->attempt.segments == NULL)
        make_segments(t);
    store_bind(push_store(t->w), t->attempt.segments, t->attempt.segment_count, &t->attempt.id,
               t->pg.unsettled, params);
    push_conditions_bind(t->attempt.groups, t->attempt.group_count, params);
    build_keys(t, params);
    if (t->request.kv.count > 0) {
        kv_ops_bind(&t->request.kv, params);
    } else {
        pg_param_null(params);
        pg_param_null(params);
    }
    timer_ops_bind(t->w, &t->request.timers, params);
    timer_ops_bind_flows(&t->request.timers, params);
    build_members(t, params);
    build_acks(t, params);
    build_errors(t, params);
    build_lease_partitions(t, params);
    build_dead_letters(t, params);
    if (t->request.positions.count > 0)
        pg_param_text(params, t->request.positions.json);
    else
        pg_param_null(params);
    build_limits(t, params);
    push_conditions_bind_previous(t->attempt.groups, t->attempt.group_count, params);
    timer_ops_bind_granted(&t->request.timers, params);
}

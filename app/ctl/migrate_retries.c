/* Withdraws and converts the retries of 0.4.0. */
#include "ctl/migrate_retries.h"

#include "base/logger.h"
#include "log/attributes.h"
#include "log/segment.h"
#include "log/txn_hash.h"
#include "pg/sql.h"
#include "wire/base64.h"

#include <stdlib.h>

/* The parts of k.name, which is that of a partition. */
#define K_HAS_PREFIX "starts_with(k.name, '__RETRY_') and k.name ~ '^__RETRY_[0-9]{1,18}__'"
#define K_GROUP      "split_part(k.name, '_', 4)::bigint"
#define K_SOURCE     "substr(k.name, length('__RETRY_' || split_part(k.name, '_', 4) || '__') + 1)"

/* When a withdrawn timer would fire. */
#define NEVER "'9999-01-01T00:00Z'"

/* For a message whose own partition is gone: an offset that no push reaches, and that JavaScript
 * can still hold. */
#define FAR_OFFSET "(1::bigint << 52) + (hashtextextended(origin, 0) & ((1::bigint << 52) - 1))"

static const char released_sql[] =
    "select count(*) from queen.function_files where name = 'retry_schedule_v1.sql'";

static const char candidates_sql[] =
    "declare candidates no scroll cursor for select k.id,"
    " (select s.blob from queen.log_segments s where s.partition_id = k.id"
    "  order by s.base_offset desc limit 1),"
    " (select count(*) from queen.log_groups g where g.queue_id = q.id and g.id = " K_GROUP ")"
    " from queen.log_catalog k join queen.queues q on q.id = k.queue_id where " K_HAS_PREFIX;
enum { CANDIDATE_ID, CANDIDATE_NEWEST, CANDIDATE_GROUPS };

/* A call that has waited for the migration still runs the old text. Its host repeats it. */
static const char refuse_sql[] =
    "create or replace function queen.retry_schedule_v1(p_queue text, p_group_id bigint,"
    " p_partition text, p_origin text, p_at timestamptz, p_txn bytea, p_message_id uuid,"
    " p_hash bytea, p_blob bytea) returns void language plpgsql as $$ begin"
    " raise exception 'the functions were replaced meanwhile' using errcode = '40001'; end $$";

/* A row is a timer, or a segment with copies from first_offset on. The columns from held_upto on
 * describe the delivery that its cursor had begun. A step has about 1,000 copies or 8 MB. */
static const char list_sql[] =
    "create table queen.stored_retries as with timers as ("
    " update queen.log_timers t set visible_at = " NEVER " from queen.queues q"
    " where t.queue = q.name collate \"C\" and t.timer_key between '__RETRY_0' and '__RETRY_:'"
    "  and t.timer_key ~ '^__RETRY_[0-9]{1,18}__[0-9a-f-]+:[0-9]+:[0-9a-f-]+$'"
    "  and starts_with(t.partition, '__RETRY_' || split_part(t.timer_key, '_', 4) || '__')"
    " returning t.queue, t.partition, t.timer_key, t.deliver_at, t.created_at,"
    "  greatest(length(t.blob), queen.log_segment_size_v1(t.blob)) as bytes"
    "), listed as ("
    " select q.name collate \"C\" as queue, k.name, null collate \"C\" as timer_key,"
    "  s.created_at as due_at, null::timestamptz as nacked_at, k.id as partition_id,"
    "  s.base_offset, s.end_offset, f.head as first_offset,"
    "  s.end_offset = k.last_offset as is_last,"
    "  coalesce((c.cursor).batch_end, f.head) as held_upto,"
    "  greatest(h.leased_until, h.paused_until) as held_until,"
    "  case when (c.cursor).attempt_offset = f.head then (c.cursor).attempt_count end as attempts,"
    "  (c.cursor).batch_retry_count as failures,"
    "  case when (c.cursor).expiries.head = f.head then (c.cursor).expiries.alone end as expiries,"
    "  greatest(length(s.blob), queen.log_segment_size_v1(s.blob),"
    "   8000 * (s.end_offset - s.base_offset + 1)) as weight"
    " from unnest(current_setting('queen.retry_partitions')::uuid[]) as u (id)"
    " cross join lateral queen.log_partition_v1(u.id) as k"
    " join queen.queues q on q.id = k.queue_id"
    " cross join lateral (select * from queen.log_cursors_v1(row(k.*)) as x"
    "  where x.group_id = " K_GROUP " offset 0) as c"
    " cross join lateral queen.claim_hold_v1(c.cursor, clock_timestamp()) as h"
    " cross join lateral (select greatest(c.committed + 1, k.log_start)) as f (head)"
    " cross join lateral (select * from queen.log_segments x where x.partition_id = k.id"
    "  and x.end_offset >= f.head and x.base_offset >= (select coalesce(max(y.base_offset), 0)"
    "   from queen.log_segments y where y.partition_id = k.id and y.base_offset <= f.head)"
    "  offset 0) as s"
    " union all select queue, partition, timer_key, deliver_at, created_at, null, 0, 0, 0, false,"
    "  null, null, null, null, null, greatest(bytes, 8000) from timers)"
    " select (sum(weight) over w / 8000000)::bigint as step, row_number() over w as id,"
    "  " K_GROUP " as group_id, " K_SOURCE " as source, * from listed k"
    " window w as (order by queue, name collate \"C\", base_offset rows unbounded preceding);"
    "alter table queen.stored_retries add primary key (step, id)";

/* Drops the retry partitions but for their listed segments, and moves their dead letters. Whatever
 * still has such a name is a user's, which 0.4.0 had taken out of the work list. */
static const char drop_sql[] =
    "do $$ declare c_ids constant uuid[] := current_setting('queen.retry_partitions'); v record;"
    " begin"
    " for v in select k.id, k.queue_id, q.name as queue, " K_SOURCE " as source"
    "  from unnest(c_ids) as u (id), queen.log_catalog_v1(u.id) as k, queen.queues q"
    "  where q.id = k.queue_id"
    "   and (select true from queen.log_dlq d where d.partition_id = u.id limit 1) loop"
    "  perform queen.log_provision_v1(array[v.queue], array[v.source]);"
    "  with moved as (delete from queen.log_dlq d where d.partition_id = v.id"
    "   returning d.*, v.id || ':' || d.\"offset\" as origin)"
    "  insert into queen.log_dlq (id, partition_id, consumer_group, \"offset\", message_id,"
    "   transaction_id, payload, error, retry_count, created_at, failed_at)"
    "  select m.id, k.id, m.consumer_group, " FAR_OFFSET ", m.message_id,"
    "   m.transaction_id, m.payload, m.error, m.retry_count, m.created_at, m.failed_at"
    "  from moved m, queen.log_catalog_named_v1(v.queue_id, v.source) as k;"
    " end loop;"
    " perform queen.log_totals_add_v1(queen.log_partitions_drop_v1(c_ids), null, null);"
    " insert into queen.log_deleted_partitions (partition_id)"
    " select unnest(c_ids) except select partition_id from queen.stored_retries;"
    " perform queen.log_work_add_v1(k.queue_id, coalesce(g.id, 0), array[k.id]),"
    "  queen.log_cursors_ensure_v1(array[k.id], array[g.consumer_group])"
    " from queen.log_catalog k join queen.queues q on q.id = k.queue_id"
    " left join queen.log_groups g on g.queue_id = k.queue_id where " K_HAS_PREFIX ";"
    " end $$";

#define IN_STEP "step = (select min(step) from queen.stored_retries)"
#define STEP    "(select * from queen.stored_retries where " IN_STEP " offset 0)"

/* The listed timer, unless it has been cancelled or replaced since. */
#define TIMER_OF_R                                                                                 \
    "queen.log_timers t where t.queue = r.queue and t.timer_key = r.timer_key"                     \
    " and (t.visible_at = " NEVER ") is true"

#define STEP_CURSORS                                                                               \
    "(select distinct queue, source, group_id from " STEP " as x) as r"                            \
    " join queen.log_groups g on g.id = r.group_id"

static const char read_sql[] =
    "set local enable_seqscan = off; set local enable_bitmapscan = off;"
    "select r.id, r.base_offset, r.first_offset, r.end_offset, coalesce("
    " (select t.blob from " TIMER_OF_R "),"
    " (select s.blob from queen.log_segments s"
    "  where s.partition_id = r.partition_id and s.base_offset = r.base_offset))"
    " from " STEP " as r";
enum { READ_ID, READ_BASE, READ_FIRST, READ_END, READ_BLOB };

/* The turn of the sweep keeps an idle partition from being deleted before it has its row. The
 * queues are locked first, because provisioning would make a deleted one again. */
static const char lock_sql[] =
    "do $$ declare v_ids uuid[]; v_groups text[]; begin"
    " while not queen.log_sweep_turn_v1() loop perform pg_sleep(0.005); end loop;"
    " perform from (select * from " STEP " as x order by queue, timer_key) as r,"
    "  lateral (select from " TIMER_OF_R " for update) as locked;"
    " perform from queen.queues q where q.id = any (array(select g.queue_id from " STEP_CURSORS "))"
    "  order by q.id for key share;"
    " perform queen.log_provision_v1(array_agg(r.queue collate \"default\"), array_agg(r.source))"
    " from " STEP_CURSORS
    " where not exists (select from queen.log_catalog_named_v1(g.queue_id, r.source))"
    " having count(*) > 0;"
    " select array_agg(k.id), array_agg(g.consumer_group) into v_ids, v_groups from " STEP_CURSORS
    " cross join lateral queen.log_catalog_named_v1(g.queue_id, r.source) as k;"
    " perform queen.log_cursors_ensure_v1(v_ids, v_groups, true);"
    " perform from queen.log_cursors_lock_v1(v_ids, v_groups);"
    " end $$";

/* A row takes the place of its original, and stands for any second copy of that. A leased copy is
 * due when its lease would have ended. 0.4.0 applied no age limit before a copy was due. */
static const char insert_sql[] =
    "insert into queen.log_jobs (group_id, partition_id, \"offset\", due_at, ended_at, attempts,"
    " failures, expiries, hash, last_error, created_at, copied_at, blob)"
    " select g.id, k.id, o.off,"
    "  greatest(r.due_at, case when c.off <= r.held_upto then r.held_until end) as due_at,"
    "  r.nacked_at, coalesce((c.retry ->> 'attempts')::int, 0) + coalesce(head.attempts, 0),"
    "  coalesce((c.retry ->> 'failures')::int, 0) + coalesce(head.failures, 0),"
    "  coalesce(head.expiries, 0), decode(c.hash, 'base64'), c.retry ->> 'error',"
    "  coalesce((select created_at from queen.log_segments_at_v1(array[k.id], array[o.off])),"
    "   r.nacked_at, r.due_at),"
    "  greatest(r.due_at, case when r.timer_key is not null then now() end),"
    "  decode(c.blob, 'base64')"
    " from jsonb_to_recordset($1) as c (id bigint, off bigint, retry jsonb, hash text, blob text)"
    " cross join lateral (select * from queen.stored_retries x"
    "  where " IN_STEP " and x.id = c.id offset 0) as r"
    " join queen.log_groups g on g.id = r.group_id"
    " cross join lateral queen.log_catalog_named_v1(g.queue_id, r.source) as k"
    " left join lateral (select r.attempts, r.failures, r.expiries) as head"
    "  on c.off = r.first_offset"
    " cross join coalesce(c.retry ->> 'origin', r.id || ':' || c.off) as origin"
    " cross join lateral (select case when starts_with(origin, k.id || ':')"
    "  then split_part(origin, ':', 2)::bigint else " FAR_OFFSET " end) as o (off)"
    " where r.timer_key is null or (select true from " TIMER_OF_R ")"
    " order by due_at on conflict do nothing";

static const char finish_sql[] =
    "select queen.job_cursor_settle_v1(k.id, g.consumer_group, g.id, '-infinity'),"
    " queen.log_work_add_v1(g.queue_id, g.id, array[k.id]) from " STEP_CURSORS
    " cross join lateral queen.log_catalog_named_v1(g.queue_id, r.source) as k;"
    "delete from queen.log_timers where ctid = any (array("
    " select (select t.ctid from " TIMER_OF_R ") from " STEP " as r));"
    "insert into queen.log_deleted_partitions (partition_id)"
    " select r.partition_id from " STEP " as r where r.is_last;"
    "delete from queen.stored_retries where " IN_STEP;

/* False if the value is NULL or damaged. */
static bool segment_open_value(struct segment_unpacker *unpacker, const PGresult *r, int row,
                               int column, struct segment_iter *it)
{
    size_t size = 0;
    unsigned char *blob = PQunescapeBytea((unsigned char *)PQgetvalue(r, row, column), &size);
    if (blob == NULL)
        die("out of memory");
    struct err ignored;
    bool opened = segment_open(unpacker, (struct slice){(char *)blob, size}, it, &ignored);
    PQfreemem(blob);
    return opened && size > 0;
}

static struct slice retry_attribute(const struct frame *frame)
{
    struct attributes attributes;
    (void)attributes_split(frame->payload, &attributes);
    return attributes.retry;
}

/* Users of 0.3.0 could choose such a name, and the group of a retry partition may be gone. So the
 * name decides only if there is no message to read. */
static bool candidate_holds_retries(struct segment_unpacker *unpacker, const PGresult *r, int row)
{
    struct segment_iter it;
    struct frame frame;
    if (segment_open_value(unpacker, r, row, CANDIDATE_NEWEST, &it) && segment_next(&it, &frame))
        return retry_attribute(&frame).n > 0;
    return *PQgetvalue(r, row, CANDIDATE_GROUPS) != '0';
}

/* Leaves their ids in the transaction's setting queen.retry_partitions. */
static bool retry_partitions_find(PGconn *pg, struct err *err)
{
    if (!sql_run(pg, candidates_sql, 0, NULL, err))
        return false;
    struct segment_unpacker *unpacker = segment_unpacker_new();
    struct buf ids = {0};
    PGresult *r;
    buf_putc(&ids, '{');
    while ((r = sql_rows(pg, "fetch 32 from candidates", 0, NULL, err)) != NULL &&
           PQntuples(r) > 0) {
        for (int row = 0; row < PQntuples(r); row++)
            if (candidate_holds_retries(unpacker, r, row))
                buf_printf(&ids, "%s%s", ids.n > 1 ? "," : "", PQgetvalue(r, row, CANDIDATE_ID));
        PQclear(r);
    }
    buf_put(&ids, "}", sizeof "}");
    const char *params[] = {ids.p};
    bool done = r != NULL && sql_run(pg, "close candidates", 0, NULL, err) &&
                sql_run(pg, "select set_config('queen.retry_partitions', $1, true) is null", 1,
                        params, err);
    PQclear(r);
    buf_free(&ids);
    segment_unpacker_free(unpacker);
    return done;
}

bool retries_withdraw(PGconn *pg, struct err *err)
{
    int64_t released;
    return (sql_number(pg, released_sql, &released, err) &&
            (released == 0 ||
             (sql_run(pg, refuse_sql, 0, NULL, err) && retry_partitions_find(pg, err) &&
              sql_run(pg, list_sql, 0, NULL, err) && sql_run(pg, drop_sql, 0, NULL, err)))) ||
           err_prefix(err, "stored retries");
}

static void json_put_bytes(struct buf *json, const char *name, struct slice bytes)
{
    buf_printf(json, ",\"%s\":\"", name);
    base64_encode(bytes, json);
    buf_putc(json, '"');
}

/* A copy that cannot be read gets a blob that is no segment, which a pop files as a dead letter. */
static void copy_write(struct buf *json, struct segment_packer *packer, const struct frame *frame)
{
    if (frame == NULL) {
        json_put_bytes(json, "blob", SLICE_LITERAL("damaged"));
        return;
    }
    struct txn_hash hash = txn_hash_of(frame->transaction_id);
    struct slice retry = retry_attribute(frame);
    if (retry.n > 0)
        buf_printf(json, ",\"retry\":%.*s", SLICE_WHOLE(retry));
    json_put_bytes(json, "hash", (struct slice){(const char *)hash.bytes, TXN_HASH_SIZE});
    segment_append(packer, frame);
    json_put_bytes(json, "blob", segment_finish(packer));
}

/* The parameter of insert_sql: each open copy of the step, as a segment of its own. */
static void copies_write(struct buf *json, const PGresult *r)
{
    struct segment_unpacker *unpacker = segment_unpacker_new();
    struct segment_packer *packer = segment_packer_new(1);
    buf_putc(json, '[');
    for (int row = 0; row < PQntuples(r); row++) {
        struct segment_iter it;
        struct frame frame;
        bool readable = segment_open_value(unpacker, r, row, READ_BLOB, &it);
        long long first = strtoll(PQgetvalue(r, row, READ_FIRST), NULL, 10);
        long long end = strtoll(PQgetvalue(r, row, READ_END), NULL, 10);
        for (long long at = strtoll(PQgetvalue(r, row, READ_BASE), NULL, 10); at <= end; at++) {
            readable = readable && segment_next(&it, &frame);
            if (at < first)
                continue;
            buf_printf(json, "%s{\"id\":%s,\"off\":%lld", json->n > 1 ? "," : "",
                       PQgetvalue(r, row, READ_ID), at);
            copy_write(json, packer, readable ? &frame : NULL);
            buf_putc(json, '}');
        }
    }
    buf_put(json, "]", sizeof "]");
    segment_packer_free(packer);
    segment_unpacker_free(unpacker);
}

static bool step_convert(PGconn *pg, const PGresult *listed, struct err *err)
{
    struct buf json = {0};
    copies_write(&json, listed);
    const char *params[] = {json.p};
    bool done = sql_run(pg, lock_sql, 0, NULL, err) && sql_run(pg, insert_sql, 1, params, err) &&
                sql_run(pg, finish_sql, 0, NULL, err);
    buf_free(&json);
    return done;
}

bool retries_convert(PGconn *pg, bool *worked, struct err *err)
{
    int64_t exists;
    if (!sql_number(pg, "select count(to_regclass('queen.stored_retries'))", &exists, err))
        return false;
    *worked = exists > 0;
    if (!*worked)
        return true;
    PGresult *r = sql_rows(pg, read_sql, 0, NULL, err);
    bool done = r != NULL &&
                (PQntuples(r) > 0 ? step_convert(pg, r, err)
                                  : sql_run(pg, "drop table queen.stored_retries", 0, NULL, err));
    PQclear(r);
    return done || err_prefix(err, "stored retries");
}

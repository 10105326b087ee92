-- job_get_v1: one job, with its state in the group and in each of the others.
--
-- Parameters: p_group  NULL = none; p_txn .. p_offset  as of job_find_v1
--             p_found  the partition in which the worker has found the id at p_offset, or without
--                 that a cancelled timer; NULL = it has found none
--             p_records, p_scanned  as of job_locate_v1
-- Returns:    no row if there is no such job. Its place as of job_find_v1; the other columns are
--             NULL with source 'unhashed'.
--             status  of job_json_v1; groups  the same for each group, as JSON; history  of
--             job_history_v1
--             result, progress  as stored; the others of job_message_v1, but a record has the
--             caller's txn
-- Tables:     those of the functions called
-- Locks:      none
create or replace function queen.job_get_v1(
    p_queue_id uuid,
    p_group text,
    p_txn bytea,
    p_key text,
    p_hash bytea,
    p_partition text,
    p_offset bigint,
    p_found uuid,
    p_records boolean default false,
    p_scanned boolean default false
)
returns table (
    source text,
    id uuid,
    number bigint,
    status text,
    partition text,
    partition_id uuid,
    "offset" bigint,
    created_at timestamptz,
    blob bytea,
    index int,
    message_id uuid,
    txn bytea,
    payload bytea,
    groups text,
    history text,
    result bytea,
    progress bytea
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_variable
declare
    c_group constant queen.log_groups := queen.job_group_v1(p_queue_id, p_group);
    c_now constant timestamptz := clock_timestamp();
begin
    if p_found is null then
        select f.*
        into source, id, number
        from queen.job_locate_v1(
            c_group, p_txn, p_key, p_hash, p_partition, p_offset, p_records, p_scanned) as f;
    else
        select case when p_offset is null then 'cancelled' else 'log' end,
               p_found, coalesce(p_offset, 0)
        into source, id, number;
    end if;
    if source = 'unhashed' then
        return next;
    elsif source is not null then
        return query
        select source, id, number, s.status, m.partition, m.partition_id, m."offset", m.created_at,
               m.blob, m.index, m.message_id,
               case when source = 'letter' then m.txn else p_txn end,
               m.payload,
               (
                   select '['
                       || coalesce(
                           string_agg(
                               '{"consumerGroup":' || to_json(g.consumer_group) || ','
                                   || substr(j.status, 2),
                               ',' order by g.consumer_group),
                           '') || ']'
                   from queen.job_groups_v1(p_queue_id) as g,
                        queen.job_json_v1(
                            g,
                            case when source = 'letter' then 'log' else source end,
                            coalesce(queen.job_partition_v1(m.partition_id), id),
                            coalesce(m."offset", number), c_now) as j (status)
               ),
               queen.job_history_v1(c_group, k.id, m."offset", c_now),
               (
                   select a.payload
                   from queen.job_attempts_v1(c_group.id, k.id, m."offset") as a
                   where s.status::json ->> 'state' = 'completed'
                   limit 1
               ),
               (select j.progress from queen.job_row_v1(c_group.id, k.id, m."offset") as j)
        from queen.job_json_v1(c_group, source, id, number, c_now) as s (status),
             queen.job_message_v1(c_group, source, id, number) as m,
             queen.job_partition_v1(m.partition_id) as k (id)
        where s.status is not null;
    end if;
end
$$;

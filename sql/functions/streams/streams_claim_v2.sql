-- streams_claim_v2: answers POST /streams/v1/claim: leases partitions that have nothing to read, so
-- that one runner alone closes their windows.
--
-- Parameters: p_partition_ids  a JSON array of UUIDs
--             p_lease          the new lease's id; a repeat under the same id gets the same
--                 partitions
--             p_sent           the same ids as the runner wrote them, for the answer
-- Algorithm:  the lease covers an empty batch (batch_end = committed), so a cycle's ack ends it and
--             moves nothing.
-- Tables:     log_consumers (update), log_work (insert), log_partitions, queues, stream_queries
--             (read)
-- Locks, in order: those of log_cursors_ensure_v1, cursor rows FOR UPDATE, ascending
create or replace function queen.streams_claim_v2(
    p_query_id uuid, p_group text, p_partition_ids jsonb, p_lease text, p_seconds int,
    p_sent jsonb default null
)
returns text
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    v_asked record;
    v_cursor queen.log_consumers;
    v_partition queen.log_partitions;
    v_status text;
    v_results text[] := '{}';
    v_now timestamptz;
begin
    if not exists (
            select 1
            from queen.stream_queries q
            where q.id = p_query_id and queen.scope_has_v1(q.source_queue)
        )
    then
        -- a 404 would tell the runner that claims are not served
        return '{"success":false,"error":"query not found"}';
    end if;
    perform queen.log_cursors_ensure_v1(
        array_agg(queen.scope_partition_v1(e.id::uuid)), array_agg(p_group))
    from jsonb_array_elements_text(p_partition_ids) as e (id);
    for v_asked in
        select e.id::uuid, queen.scope_partition_v1(e.id::uuid) as own_id, e.ord
        from jsonb_array_elements_text(p_partition_ids) with ordinality as e (id, ord)
        order by 1
    loop
        select *
        into v_cursor
        from queen.log_cursors_lock_v1(array[v_asked.own_id], array[p_group]);
        select * into v_partition from queen.log_partition_v1(v_asked.own_id);
        v_now := clock_timestamp();
        v_status := case
            when v_cursor.partition_id is null then 'missing'
            when v_cursor.worker_id = p_lease then 'claimed'
            when queen.lease_is_live_v1(v_cursor, v_now) then 'busy'
            when v_partition.last_offset >= greatest(v_cursor.committed + 1, v_partition.log_start)
                then 'backlog'
            else 'claimed'
        end;
        update queen.log_consumers c
        set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
             committed, batch_retry_count, attempt_offset, attempt_count, total_consumed,
             lease_conflated, sizing, expiries_since_late_ack)
                = (
                    select *
                    from queen.cursor_leased_v1(c, v_now, p_lease, p_seconds, null, c.committed)
                ),
            last_change = nextval('queen.log_cursor_changes'),
            shelved = queen.log_unshelve_v1(row(c.*))
        where v_status = 'claimed'
          and c.partition_id = v_asked.own_id
          and c.consumer_group = p_group
          and c.generation = v_cursor.generation;
        perform queen.log_work_add_v1(
            g.queue_id, g.id, array[v_asked.own_id], p_adds_pending => false)
        from queen.log_groups g
        where v_status = 'claimed'
          and g.queue_id = v_partition.queue_id
          and g.consumer_group = p_group;
        v_results[v_asked.ord] := format(
            '{"partition_id":"%s","partition":%s,"status":"%s"}',
            coalesce(p_sent ->> (v_asked.ord::int - 1), v_asked.id::text),
            to_json(coalesce(queen.partition_label_v1(v_partition.name), '')),
            v_status);
    end loop;
    return format(
        '{"success":true,"lease_id":%s,"now_ms":%s,"partitions":[%s]}',
        to_json(p_lease), floor(extract(epoch from now()) * 1000), array_to_string(v_results, ','));
end
$$;

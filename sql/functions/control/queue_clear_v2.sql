-- queue_clear_v2: one step of dropping what is stored in a queue; its configuration, groups and dead letters stay.
--
-- Parameters: p_partition  '' = every partition
--             p_from       '', or `next` of the step before
--             p_step       partitions of a step, which also bounds its segments; NULL = everything at once
-- Returns:    cleared  messages dropped; NULL = no such queue or partition
--             next     the partition with which the next step begins; NULL = done
--             skipped  by how much the queue's pending messages fell
-- Algorithm:  every cursor moves to the end and leases are taken away; segments go, and log_start moves behind
--             them. The hash rows stay until their time: a push that is repeated is still a duplicate.
--             Steps are short, because pushes wait for their partitions.
-- Tables:     queues, log_catalog, log_work (read), log_partitions, log_consumers (update), log_segments (delete)
-- Locks, in order: the queues row KEY SHARE, log_partitions FOR NO KEY UPDATE ascending by id, log_consumers
--             FOR UPDATE ascending by (partition_id, consumer_group)
drop function if exists queen.queue_clear_v2(text, text, text, int);
create function queen.queue_clear_v2(p_queue text, p_partition text, p_from text, p_step int,
                                     out cleared bigint, out next text, out skipped bigint)
language plpgsql
set enable_seqscan = off
set enable_bitmapscan = off
set enable_hashjoin = off
set enable_mergejoin = off
set plan_cache_mode = force_generic_plan
set jit = off
as $$
declare
    v_queue uuid;
    v_ids uuid[];
    v_cursors queen.log_consumers[];
    v_now timestamptz;
begin
    select q.id into v_queue from queen.queues q where q.name = p_queue for key share;
    select array_agg(t.id) filter (where (t.place > p_step) is not true), min(t.name) filter (where t.place > p_step)
    into v_ids, next
    from (select k.id, k.name, k.place
          from queen.log_catalog_page_v1(v_queue, p_from, p_step + 1) with ordinality as k (id, name, place)
          where p_partition = ''
          union all
          select k.id, k.name, 1 from queen.log_catalog_named_v1(v_queue, p_partition) as k) as t;
    if v_ids is null then
        cleared := case when v_queue is not null and p_partition = '' then 0 end;
        skipped := 0;
        return;
    end if;
    v_ids := queen.log_partitions_lock_v1(array(
        select p.id from unnest(v_ids) as u (id), queen.log_partition_v1(u.id) as p
        where p.log_start <= p.last_offset or exists (select from queen.log_work w where w.partition_id = p.id)), true);
    perform queen.await_standby_v1();

    select array(select l from queen.log_cursors_lock_v1(array_agg(p.id), array_agg(c.consumer_group)) as l) into v_cursors
    from unnest(v_ids) as u (id), queen.log_partition_v1(u.id) as p, queen.log_cursors_v1(row(p.*)) as c
    where c.committed <> p.last_offset or (c.cursor).batch_end is not null;
    skipped := (select coalesce(sum(l.pending), 0) from unnest(v_ids) as u (id), queen.partition_load_v2(u.id) as l);
    v_now := clock_timestamp();
    update queen.log_consumers c
    set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at, committed,
         batch_retry_count, attempt_offset, attempt_count, expiries)
        = (select * from queen.cursor_reset_v1(v_now, p.last_offset)),
        (skips) = (select * from queen.cursor_skips_v1(row(c.*), p.last_offset)),
        last_error = null
    from unnest(v_cursors) as l, queen.log_partition_v1(l.partition_id) as p,
         queen.log_cursor_row_v1(l.partition_id, l.consumer_group) as r
    where c.ctid = r.place;

    delete from queen.log_segments s
    where queen.storage_pace_v1(length(s.blob)) and s.ctid = any (array(
        select t.place
        from (select x.place, sum(x.bytes) over (rows unbounded preceding) - x.bytes as before
              from unnest(v_ids) as u (id)
              cross join lateral (select y.ctid as place, length(y.blob) as bytes from queen.log_segments y
                                  where y.partition_id = u.id order by y.base_offset) as x
              limit 10 * p_step) as t
        where (t.before > p_step * 40000) is not true));
    with moved as (
        update queen.log_partitions p
        set log_start = coalesce(h.base_offset, p.last_offset + 1), oldest_live_at = h.created_at
        from unnest(v_ids) as u (id)
        cross join lateral queen.log_partition_v1(u.id) as earlier
        left join lateral queen.log_head_v1(u.id, 0) as h on true
        cross join lateral queen.log_partition_row_v1(u.id) as r
        where p.ctid = r.place
        returning p.name, p.log_start - earlier.log_start as messages, h.base_offset is not null as unfinished
    )
    select coalesce(sum(m.messages), 0), least(min(m.name) filter (where m.unfinished), next) into cleared, next from moved m;
    skipped := skipped - (select coalesce(sum(l.pending), 0) from unnest(v_ids) as u (id), queen.partition_load_v2(u.id) as l);
end
$$;

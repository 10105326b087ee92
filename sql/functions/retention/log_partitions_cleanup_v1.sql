-- log_partitions_cleanup_v1: one bounded step of deleting partitions that have long been empty.
--
-- Parameters: p_max_partitions; p_days  idle for so long
-- Returns:    partitions deleted
-- Algorithm:  no segment, no dead letter, no partition of copies, no row of log_jobs or job_attempts, no stream state, no live lease, and neither created, written
--             nor consumed from within p_days. Its id and offsets stay in retired_partitions, which only
--             look-ups by name read. Default and the job partition share a row, with the higher offset.
-- Tables:     retired_partitions (insert, update), log_txns, log_work, queen.stream_cycles (delete), log_dlq, queen.stream_state (read), those of
--             log_partitions_drop_v1 and log_totals_add_v1
-- Locks, in order: that of log_sweep_turn_v1, log_partitions and log_catalog FOR UPDATE SKIP LOCKED, their
--             queen.stream_cycles, those of log_partitions_drop_v1: all are idle.
create or replace function queen.log_partitions_cleanup_v1(p_max_partitions int, p_days int)
returns bigint
language plpgsql
as $$
declare
    v_cutoff timestamptz := clock_timestamp() - make_interval(days => p_days);
    v_ids uuid[];
begin
    if not queen.log_sweep_turn_v1() then
        return 0;
    end if;
    select array_agg(t.id) into v_ids
    from (select p.id
          from (select x.id from queen.log_partitions x
                where x.oldest_live_at is null and x.last_write_at < v_cutoff and x.created_at < v_cutoff
                  and not exists (select 1 from queen.log_dlq d where d.partition_id = x.id)
                  and not exists (select 1 from queen.filter_partitions_v1(x.id))
                  and not exists (select 1 from queen.log_groups g join queen.log_jobs j on j.group_id = g.id
                                  where g.queue_id = x.queue_id and j.partition_id = x.id)
                  and not (queen.job_partition_is_v1(x.id)
                           and exists (select 1 from queen.log_groups g join queen.job_attempts a on a.group_id = g.id where g.queue_id = x.queue_id))
                  and not exists (select 1 from queen.stream_cycles y
                                  join queen.stream_state s
                                      on s.query_id = y.query_id and s.partition_id = y.partition_id
                                  where y.partition_id = x.id)
                  and not exists (select 1 from queen.log_consumers c
                                  where c.partition_id = x.id
                                    and (queen.lease_is_live_v1(c, clock_timestamp()) or c.released_at >= v_cutoff
                                         or c.created_at >= v_cutoff))
                order by x.last_write_at
                limit p_max_partitions) as d
          cross join lateral (select x.id from queen.log_partitions x where x.id = d.id and x.oldest_live_at is null
                              for update skip locked) as p
          cross join lateral (select from queen.log_catalog k where k.id = p.id for update skip locked) as k) as t;
    select array_agg(u.id) into v_ids from unnest(v_ids) as u (id) -- a cursor may have been made before the lock
    where (select true from queen.log_consumers c where c.partition_id = u.id and c.created_at >= v_cutoff limit 1) is null;
    if v_ids is null then
        return 0;
    end if;
    insert into queen.retired_partitions as r (queue_id, digest, id, next_offset, last_created_at)
    select distinct on (1, 2) p.queue_id, queen.retired_digest_v1(p.name), p.id, p.last_offset + 1, p.last_created_at
    from unnest(v_ids) as u (id), queen.log_partition_v1(u.id) as p
    order by 1, 2, 4 desc
    on conflict (queue_id, digest) do update
    set id = excluded.id, next_offset = excluded.next_offset, last_created_at = excluded.last_created_at
    where excluded.next_offset > r.next_offset;
    delete from queen.log_txns t where t.partition_id = any (v_ids);
    delete from queen.log_work w where w.partition_id = any (v_ids); -- a later sweep could take them from the resumed partition
    delete from queen.stream_cycles c where c.partition_id = any (v_ids);
    perform queen.log_totals_add_v1(queen.log_partitions_drop_v1(v_ids), null, null);
    return cardinality(v_ids);
end
$$;

-- dlq_delete_v1: deletes dead letters. In a queue with jobs, each leaves a cancelled row, or its
-- job would count as completed.
--
-- Parameters: p_reason  of those rows
-- Returns:    how many it has deleted
-- Algorithm:  no row is needed if the message is gone, if the group has another dead letter of it,
--             or if the letter is rewound.
--             An ordered cursor notes the message as given up, unless a replay stands for it, or a
--             seek may have delivered it again.
-- Tables:     log_dlq (delete), log_jobs (insert, update), log_consumers (update), queues,
--             log_groups, those of job_position_v1 (read) and given_up_add_v1
-- Locks, in order: the dead letters; their cancelled rows; cursors SKIP LOCKED
create or replace function queen.dlq_delete_v1(p_ids uuid[], p_reason text)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_total bigint := 0;
    v_letters record;
    v_group queen.log_groups;
    v_at record;
begin
    for v_letters in
        with gone as (
            delete from queen.log_dlq d
            where d.id = any (p_ids) and queen.storage_pace_v1(pg_column_size(d.payload))
            returning d.queue_id, d.partition_id, d.consumer_group, d."offset", d.error,
                      d.retry_count, d.attempts, d.rewound_for, d.lease_id, d.failed_at
        )
        select d.queue_id, d.partition_id, d.consumer_group,
               array_agg(case when d.rewound_for is null then d."offset" end) as offsets,
               array_agg(d.error) as errors,
               array_agg(d.lease_id) as leases,
               array_agg(d.failed_at) as times,
               array_agg(coalesce(d.attempts, d.retry_count + 1)) as attempts
        from gone d
        group by d.queue_id, d.partition_id, d.consumer_group
    loop
        v_total := v_total + cardinality(v_letters.offsets);
        if p_reason <> 'replayed' and not queen.job_partition_is_v1(v_letters.partition_id) then
            perform queen.given_up_add_v1(
                served.partition_id, v_letters.consumer_group, array_agg(served."offset"))
            from unnest(v_letters.offsets, v_letters.times) as letter (off, failed_at),
                 queen.message_served_v1(
                     v_letters.consumer_group, v_letters.partition_id, letter.off) as served,
                 queen.log_catalog_v1(served.partition_id) as catalog,
                 queen.log_group_v1(catalog.queue_id, v_letters.consumer_group) as reader
            where (reader.sought_at > letter.failed_at) is not true
            group by served.partition_id;
        end if;
        select g.*
        into v_group
        from queen.queues q, queen.log_group_v1(q.id, v_letters.consumer_group) as g
        where q.id = v_letters.queue_id
          and (queen.job_partition_is_v1(v_letters.partition_id)
               or queen.spread_in_effect_v1(q.spread, q.lease_scope) < 0);
        continue when not found;
        v_at := queen.job_position_v1(v_group, v_letters.partition_id, now());
        insert into queen.log_jobs as x (
            group_id, partition_id, "offset", due_at, ended_at, attempts, last_error, reason,
            expiries, worker_id)
        select distinct on (u.off) v_group.id, v_letters.partition_id, u.off, 'infinity',
                        clock_timestamp(), u.attempts, u.error, p_reason,
                        (u.lease is not null)::int,
                        nullif(u.lease, '') -- for job_late_success_v1
        from unnest(
            v_letters.offsets, v_letters.errors, v_letters.attempts, v_letters.leases) as u (
            off, error, attempts, lease)
        left join lateral queen.job_row_v1(v_group.id, v_letters.partition_id, u.off) as j on true
        where case
                  when j.due_at is null then u.off between v_at.first and (v_at.cursor).committed
                  else j.due_at = 'infinity'
              end
          and not queen.job_is_dead_v1(v_letters.partition_id, v_letters.consumer_group, u.off)
        on conflict (group_id, partition_id, "offset")
        do update
        set ended_at = excluded.ended_at,
            last_error = excluded.last_error,
            reason = excluded.reason,
            expiries = excluded.expiries,
            worker_id = excluded.worker_id
        where x.due_at = 'infinity' and x.ended_at is null;
        if found and (v_at.cursor).jobs_floor is null then
            update queen.log_consumers c
            set jobs_floor = least(c.jobs_floor, 'infinity')
            where c.ctid = (
                      select x.ctid
                      from queen.log_consumers x
                      where x.ctid = (
                                select r.place
                                from queen.log_cursor_row_v1(
                                    v_letters.partition_id, v_letters.consumer_group) as r
                            )
                      for update skip locked
                  );
        end if;
    end loop;
    return v_total;
end
$$;

-- transaction_cursors_v2: locks the cursors that a transaction acks.
--
-- Parameters: as of log_transaction_acks_v2; p_jobs  by place: whether it names a job
-- Returns:    by place: p_cursors  as they were when they were locked
--             p_named  its holder, live or not, is one of p_leases
--             p_repeats  this call may repeat the last one of a named lease
-- Raises:     QT002, as of log_transaction_acks_v2
-- Locks:      log_consumers FOR UPDATE ascending by (partition_id, consumer_group), of a job only
--             for a nack
create or replace function queen.transaction_cursors_v2(
    p_leases text[],
    p_acks queen.cursor_acks[],
    p_jobs boolean[],
    p_only_acks boolean,
    out p_cursors queen.log_consumers[],
    out p_named boolean[],
    out p_repeats boolean[]
)
language plpgsql
as $$
declare
    v_locked record;
    v_refused int;
begin
    p_named := array_replace(p_jobs, false, null);
    for v_locked in
        select u.ord,
               row(c.*)::queen.log_consumers as cursor,
               (c.worker_id in (select unnest(p_leases))) is true as named,
               p_only_acks and c.released_worker in (select unnest(p_leases)) as repeats
        from (
            select queen.job_partition_v1(x.id) as pid, x.consumer_group, x.ord
            from unnest(p_acks) as x (ord, id)
            where not p_jobs[x.ord] or x.statuses ~ '[^c]'
            order by pid, x.consumer_group
        ) as u
        cross join lateral (
            select *
            from queen.log_consumers x
            where x.partition_id = u.pid and x.consumer_group = u.consumer_group
            order by x.generation desc
            limit 1
            for update
        ) as c
    loop
        p_cursors[v_locked.ord] := v_locked.cursor;
        p_named[v_locked.ord] := v_locked.named;
        p_repeats[v_locked.ord] := v_locked.repeats;
    end loop;
    v_refused := array_position(p_named, null);
    if v_refused is not null then
        perform queen.transaction_ack_refuse_v1(v_refused, 'unknown');
    end if;
end
$$;

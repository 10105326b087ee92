-- queue_change_deletes_v1: the stored messages, read or not, that a change of a queue's options
-- would delete at once.
--
-- Parameters: p_old, p_new  the queue before and after the change
-- Returns:    is_exact  false if the queue is too large to tell, so the number may be any
-- Algorithm:  it reads up to c_most_partitions partitions, and none unless a limit gets stricter.
-- Tables:     log_partitions, log_segments, those of queue_change_cutoff_v1, log_filled_v1,
--             filter_passed_v1, log_cursors_v1 and groups_unfinished_v1 (read)
-- Locks:      none
create or replace function queen.queue_change_deletes_v1(
    p_old queen.queues, p_new queen.queues, out messages bigint, out is_exact boolean
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    c_most_partitions constant int := 2000;
    c_keep_last constant int := coalesce(p_new.retention_keep_last, 0);
    c_old_period constant int := p_old.completed_retention_seconds * p_old.retention_enabled::int;
    c_period constant int := p_new.completed_retention_seconds * p_new.retention_enabled::int;
    v_limits record;
    v_completed timestamptz;
begin
    -- 1. Find the times before which all messages go, and before which the completed ones do.
    v_limits := queen.queue_change_cutoff_v1(p_old, p_new);
    if c_period > 0
        and (c_old_period not between 1 and c_period or c_keep_last < p_old.retention_keep_last)
    then
        v_completed := clock_timestamp() - make_interval(secs => c_period);
    end if;

    -- 2. In each partition, count by the rule that deletes more.
    select coalesce(sum(greatest(by_limit.messages, by_completion.messages, 0)), 0),
           count(*) <= c_most_partitions and (v_limits.is_exact or v_limits.cutoff is null)
    into messages, is_exact
    from (
        select filled.id
        from queen.log_filled_v1() as filled
        where filled.queue_id = p_new.id
          and filled.oldest_live_at < greatest(v_limits.cutoff, v_completed)
        limit c_most_partitions + 1
    ) as chosen
    cross join lateral queen.log_partition_v1(chosen.id) as part
    cross join lateral (select part.last_offset + 1 - c_keep_last) as kept (first)
    left join lateral (
        select least(queen.log_offset_at_v1(part.id, v_limits.cutoff) + 1, kept.first)
            - part.log_start as messages
        where v_limits.cutoff is not null
    ) as by_limit on true
    left join lateral (
        select due.upto + 1 - part.log_start - (
            select coalesce(max(lacking.messages), 0)
            from queen.groups_unfinished_v1(row(part.*), due.upto) as lacking
        ) as messages
        from least(
            queen.log_offset_at_v1(part.id, v_completed), kept.first - 1,
            queen.filter_passed_v1(part.id, p_group => null)) as due (upto)
        where v_completed is not null
          and exists (
              select
              from queen.log_cursors_v1(row(part.*)) as member
              where queen.group_completes_v1(member.consumer_group)
          )
    ) as by_completion on true;
end
$$;

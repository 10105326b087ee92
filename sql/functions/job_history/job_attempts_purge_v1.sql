-- job_attempts_purge_v1: one bounded step of deleting the entries of removed groups, and of jobs
-- that are no longer shown.
--
-- Returns:    rows deleted; 0 also if another host is at it
-- Algorithm:  no index tells which entries of deleted messages must stay. So each group has a round
--             through them, which goes on where the last step stopped (system_state
--             'job_attempts_walk'). The groups share the number of kept jobs that a step may pass.
--             Open rounds come last, the longest at the end, and get what the others have not used.
--             A round's end is fixed when it begins, or a busy queue would never return to the jobs
--             that it has passed.
-- Tables:     job_attempts, log_groups, log_catalog, log_partitions (read), system_state (upsert),
--             those of job_entries_drop_v1
-- Locks, in order: advisory (try), those of job_entries_drop_v1, system_state
create or replace function queen.job_attempts_purge_v1(p_max_rows int)
returns bigint
language plpgsql
as $$
declare
    c_key constant text := 'job_attempts_walk';
    c_least_share constant int := 20;
    v_saved jsonb; -- [next, end] by group
    v_rounds jsonb := '{}';
    v_group record;
    v_step record;
    v_passes bigint := p_max_rows / 10; -- kept jobs that the step may still pass
    v_total bigint := 0;
begin
    if not pg_try_advisory_xact_lock(hashtextextended('queen.job_attempts_purge', 42)) then
        return 0;
    end if;
    v_saved := coalesce((select s.value from queen.system_state s where s.key = c_key), '{}');
    for v_group in
        with recursive heads as (
            (
                select a.group_id, a."offset"
                from queen.job_attempts a
                where a.group_id > 0
                order by a.group_id, a."offset"
                limit 1
            )
            union all
            select n.*
            from heads h,
                 lateral (
                     select a.group_id, a."offset"
                     from queen.job_attempts a
                     where a.group_id > h.group_id
                     order by a.group_id, a."offset"
                     limit 1
                 ) as n
        )
        select h.group_id as id,
               p.id as partition_id,
               count(*)
                   over (
                       order by (v_saved -> h.group_id::text ->> 1)::bigint
                                    - (v_saved -> h.group_id::text ->> 0)::bigint desc nulls last,
                                h.group_id) as groups_left,
               coalesce((v_saved -> h.group_id::text ->> 0)::bigint, h."offset") as next,
               least(
                   (v_saved -> h.group_id::text ->> 1)::bigint,
                   p.log_start, 1::bigint << 62) as "end"
        from heads h
        left join lateral (
            select x.id, x.log_start
            from queen.log_groups g,
                 queen.log_partition_named_v1(g.queue_id, queen.job_partition_name_v1()) as x
            where g.id = h.group_id
            limit 1
        ) as p on true
        where (h."offset" >= p.log_start) is not true
        order by groups_left desc
    loop
        v_step := queen.job_entries_drop_v1(
            v_group.id, v_group.partition_id, v_group.next, v_group."end",
            greatest(v_passes / v_group.groups_left, c_least_share)::int,
            (p_max_rows - v_total)::int);
        v_total := v_total + v_step.deleted;
        v_passes := v_passes - v_step.kept;
        if v_step.p_next is not null then
            v_rounds := v_rounds
                || jsonb_build_object(v_group.id, array[v_step.p_next, v_group."end"]);
        end if;
    end loop;
    if v_rounds <> v_saved then
        insert into queen.system_state (key, value)
        values (c_key, v_rounds)
        on conflict (key)
        do update
        set value = excluded.value, updated_at = now();
    end if;
    return v_total;
end
$$;

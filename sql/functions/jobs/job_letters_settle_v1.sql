-- job_letters_settle_v1: deletes the rewound dead letters of jobs that have ended. One whose
-- message was deleted first counts again.
--
-- Parameters: p_offsets  of jobs that the caller has just acked or cancelled; NULL = all that the
--                 cursor has passed
-- Returns:    how many it has changed
-- Algorithm:  one statement reads the cursor and the dead letters, because a seek changes both.
-- Tables:     log_dlq (update, delete), log_jobs, those of job_position_v1 and job_held_replay_v1
--             (read)
-- Locks:      the dead letters FOR UPDATE SKIP LOCKED
create or replace function queen.job_letters_settle_v1(
    p_group queen.log_groups,
    p_partition_id uuid,
    p_offsets bigint[] default null,
    p_max_rows int default null
)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off set enable_sort = off
set enable_incremental_sort = off
as $$
declare
    v_found record;
begin
    select array_agg(s.id) filter (where s.has_ended) as ended,
           array_agg(s.id) filter (where not s.has_ended) as lost,
           count(*) as letters
    into v_found
    from (
        select d.id,
               p_offsets is not null or j.due_at is not null or l."offset" >= p.first as has_ended
        from queen.job_position_v1(p_group, p_partition_id, now()) as p
        cross join unnest(coalesce(p_offsets, '{null}')) as u (off)
        cross join lateral queen.job_letters_rewound_v1(
            p_group.id, p_partition_id, coalesce(u.off, 0), coalesce(u.off, p.committed)) as l
        left join lateral queen.job_row_v1(p_group.id, p_partition_id, l."offset") as j on true
        cross join lateral (
            select x.id
            from queen.log_dlq x
            where x.id = l.id
              and (x.rewound_for = p_group.id) is true
              and coalesce(j.due_at = 'infinity', l."offset" <= p.committed)
              and not exists (
                  select
                  from queen.job_held_replay_v1(p_group.id, p_partition_id, l."offset") as replay
                  where replay.ended_at is null
              )
            for update skip locked
        ) as d
        limit p_max_rows
    ) as s;
    if v_found.letters > 0 then
        delete from queen.log_dlq d where d.id = any (v_found.ended);
        update queen.log_dlq d
        set rewound_for = null
        where d.id = any (v_found.lost);
    end if;
    return v_found.letters;
end
$$;

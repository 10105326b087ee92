-- flow_rewound_v1: the jobs of flows in a range of offsets that have given up their places.
--
-- Parameters: p_from, p_upto  inclusive
--             p_open  the offsets of the rows that keep their places
-- Returns:    ended_as  as flow_jobs.rewound_from; row_id  of the job's row in flow_jobs, if it has
--             one. The other columns are those of flow_history, but the key is a stored name.
-- Tables:     flow_jobs, flow_history, log_jobs (read)
-- Locks:      none
create or replace function queen.flow_rewound_v1(
    p_group_id bigint,
    p_queue text,
    p_partition_id uuid,
    p_from bigint,
    p_upto bigint,
    p_open int8multirange
)
returns table (
    "offset" bigint,
    key text,
    job_id text,
    kind smallint,
    concurrency int,
    cooldown_seconds double precision,
    after text,
    due_at timestamptz,
    turn_id uuid,
    ended_as text,
    row_id uuid,
    unfinished_in bigint[]
)
language sql stable
as $$
    select known.*
    from (
        -- A row with only a key needs no release, so it opens again by itself.
        select job."offset", job.key, coalesce(job.job_id, job.timer_key), job.kind,
               job.concurrency, job.cooldown_seconds, job.after, job.due_at,
               coalesce(job.turn_id, job.message_id),
               case when job.state = 'failed' then 'failed' else 'completed' end,
               job.message_id, job.unfinished_in
        from queen.flow_jobs job
        where job.partition_id = p_partition_id
          and job."offset" between p_from and p_upto
          and (queen.flow_waits_for_key_v1(job) and not p_open @> job."offset") is true
        union all
        select past."offset", queen.name_stored_v1(queen.name_tenant_v1(p_queue), past.key),
               past.job_id, past.kind, past.concurrency, past.cooldown_seconds, past.after,
               past.due_at, past.turn_id, 'completed', null, null
        from queen.flow_history past
        where past.partition_id = p_partition_id
          and past."offset" between p_from and p_upto
          and not exists (
              select
              from queen.flow_jobs job
              where job.partition_id = p_partition_id and job."offset" = past."offset"
              offset 0
          )
    ) as known
    where not exists (
              select from queen.job_row_v1(p_group_id, p_partition_id, known."offset") offset 0
          );
$$;

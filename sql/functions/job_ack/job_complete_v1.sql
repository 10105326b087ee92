-- job_complete_v1: many acks that complete running jobs, in one statement.
--
-- Parameters: one element per job, aligned
--             p_acks    the number of its ack; p_partition_ids, p_groups  the job cursor
--             p_workers the lease id; p_scopes  the caller's scope (scope_v1); '' = none
--             p_hashes  of the transaction ids; only their first eight bytes count
-- Returns:    a row for each ack whose jobs are all completed now. The caller passes any other to
--             job_ack_v1.
--             queue: its name, if the ack may have made room under maxConcurrency
-- Algorithm:  the entries share one seq, because that orders only the entries of one job.
-- Tables:     log_jobs (delete), job_attempts (insert), log_catalog, queues, log_groups (read)
-- Locks, in order: log_jobs ascending by key. (The plan is a nested loop over the sorted inputs.)
--             Then those of job_renew_acked_v1 and job_letters_acked_v1.
create or replace function queen.job_complete_v1(
    p_acks int[],
    p_partition_ids uuid[],
    p_groups text[],
    p_workers text[],
    p_scopes text[],
    p_offsets bigint[],
    p_hashes bytea[]
)
returns table (ordinal int, queue text)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    c_now constant timestamptz := clock_timestamp();
begin
    return query
    with named as (
        select g.id as group_id,
               t.id, u.off, u.ack, u.worker, u.hash,
               case when q.max_concurrency > 0 then q.name end as queue,
               count(*) over w as jobs,
               count(j.place) over w as held,
               j.place, q.job_history
        from (
            select x.id, x.name, x.scope,
                   array_agg(x.ack) as acks,
                   array_agg(x.worker) as workers,
                   array_agg(x.off) as offsets,
                   array_agg(x.hash) as hashes
            from unnest(
                p_acks, p_partition_ids, p_groups, p_workers, p_scopes, p_offsets, p_hashes) as x (
                ack, id, name, worker, scope, off, hash)
            group by x.id, x.name, x.scope
        ) as t
        cross join lateral (
            select x.id, x.name, x.max_concurrency, x.job_history
            from queen.queues x
            where x.id = (select k.queue_id from queen.log_catalog_v1(t.id) as k)
              and case
                  when t.scope <> '' then queen.scope_owns_as_v1(t.scope, t.id)
                  else queen.name_tenant_v1(x.name) = queen.tenant_default_v1()
              end
            limit 1
        ) as q
        cross join lateral queen.log_group_v1(q.id, t.name) as g
        cross join lateral unnest(t.acks, t.workers, t.offsets, t.hashes) as u (
            ack, worker, off, hash)
        left join lateral (
            select x.ctid as place
            from queen.log_jobs x
            where x.group_id = g.id
              and x.partition_id = t.id
              and x."offset" = u.off
              and queen.job_is_held_v1(x, u.worker, c_now)
              and queen.job_has_hash_v1(x, u.hash)
            limit 1
        ) as j on true
        window w as (partition by u.ack)
    ), removed as (
        delete from queen.log_jobs j
        using (
            select *
            from named n
            where n.held = n.jobs
            order by n.group_id, n.id, n.off
        ) as n
        where j.ctid = n.place
        returning n.ack, n.jobs, n.queue,
                  case when queen.job_renews_v1(j, c_now) then n.worker end as renews,
                  n.job_history, j.group_id, j."offset", j.leased_at, j.attempts, j.failures,
                  coalesce(j.hash, n.hash) as hash,
                  j.created_at, j.copied_at
    ), recorded as (
        insert into queen.job_attempts (
            group_id, "offset", seq, started_at, ended_at, attempts, failures, hash, outcome,
            created_at, copied_at)
        select r.group_id, r."offset",
               (select nextval('queen.job_attempts_seq')),
               r.leased_at, c_now, r.attempts, r.failures, queen.job_attempt_hash_v1(r.hash),
               'completed', r.created_at, r.copied_at
        from removed r
        where r.job_history
    )
    select r.ack, min(r.queue)
    from removed r
    where (
              select queen.job_renew_acked_v1(array_agg(distinct x.renews))
              from removed x
              where x.renews is not null
          ) is not false
    group by r.ack
    having count(*) = min(r.jobs);
    if found and queen.job_letters_are_rewound_v1() then
        perform queen.job_letters_acked_v1(p_partition_ids, p_groups, p_offsets);
    end if;
end
$$;

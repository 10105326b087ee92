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
-- Tables:     log_jobs (delete), job_attempts, count_changes (insert), log_catalog, queues,
--             log_groups (read)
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
    -- 1. Look up each job's row, and count how many of each ack's jobs its lease holds.
    with named as (
        select log_group.id as group_id,
               consumer.id, item.off, item.ack, item.worker, item.hash,
               case when owner.is_capped then owner.name end as queue,
               count(*) over same_ack as jobs,
               count(job.place) over same_ack as held,
               job.place, owner.job_history
        from (
            select input.id, input.name, input.scope,
                   array_agg(input.ack) as acks,
                   array_agg(input.worker) as workers,
                   array_agg(input.off) as offsets,
                   array_agg(input.hash) as hashes
            from unnest(
                p_acks, p_partition_ids, p_groups, p_workers, p_scopes, p_offsets,
                p_hashes) as input (ack, id, name, worker, scope, off, hash)
            group by input.id, input.name, input.scope
        ) as consumer
        cross join lateral (
            select queues.id, queues.name, queues.job_history,
                   (queen.options_in_force_v1(row(queues.*), consumer.name)).max_concurrency > 0
                       as is_capped
            from queen.queues
            where queues.id = (
                      select catalog.queue_id from queen.log_catalog_v1(consumer.id) as catalog
                  )
              and case
                  when consumer.scope <> '' then queen.scope_owns_as_v1(consumer.scope, consumer.id)
                  else queen.name_tenant_v1(queues.name) = queen.tenant_default_v1()
              end
            limit 1
        ) as owner
        cross join lateral queen.log_group_v1(owner.id, consumer.name) as log_group
        cross join lateral unnest(
            consumer.acks, consumer.workers, consumer.offsets, consumer.hashes) as item (
            ack, worker, off, hash)
        left join lateral (
            select log_jobs.ctid as place
            from queen.log_jobs
            where log_jobs.group_id = log_group.id
              and log_jobs.partition_id = consumer.id
              and log_jobs."offset" = item.off
              and queen.job_is_held_v1(log_jobs, item.worker, c_now)
              and queen.job_has_hash_v1(log_jobs, item.hash)
            limit 1
        ) as job on true
        window same_ack as (partition by item.ack)
    ),
    -- 2. Delete the rows of the acks whose jobs are all held.
    removed as (
        delete from queen.log_jobs
        using (
            select *
            from named
            where named.held = named.jobs
            order by named.group_id, named.id, named.off
        ) as named
        where log_jobs.ctid = named.place
        returning named.ack, named.jobs, named.queue,
                  case when queen.job_renews_v1(log_jobs, c_now) then named.worker end as renews,
                  named.job_history, log_jobs.group_id, log_jobs."offset", log_jobs.leased_at,
                  log_jobs.attempts, log_jobs.failures,
                  coalesce(log_jobs.hash, named.hash) as hash,
                  log_jobs.created_at, log_jobs.copied_at
    ),
    -- 3. Count them, and record the attempts if the queue keeps a history.
    counted as (
        insert into queen.count_changes (group_id, messages)
        select removed.group_id, count(*) from removed group by removed.group_id
    ), recorded as (
        insert into queen.job_attempts (
            group_id, "offset", seq, started_at, ended_at, attempts, failures, hash, outcome,
            created_at, copied_at)
        select removed.group_id, removed."offset",
               (select nextval('queen.job_attempts_seq')),
               removed.leased_at, c_now, removed.attempts, removed.failures,
               queen.job_attempt_hash_v1(removed.hash), 'completed', removed.created_at,
               removed.copied_at
        from removed
        where removed.job_history
    )
    -- 4. Return the complete acks. The filter keeps every row, and renews the leases that are due.
    select removed.ack, min(removed.queue)
    from removed
    where (
              select queen.job_renew_acked_v1(array_agg(distinct due.renews))
              from removed due
              where due.renews is not null
          ) is not false
    group by removed.ack
    having count(*) = min(removed.jobs);

    -- 5. Settle the rewound dead letters of these jobs.
    if found and queen.job_letters_are_rewound_v1() then
        perform queen.job_letters_acked_v1(p_partition_ids, p_groups, p_offsets);
    end if;
end
$$;

-- jobs_overview_v1: what runs and what fails in the caller's job queues, for GET
-- /api/v1/resources/jobs.
--
-- Parameters: p_queue  '' = all; p_limit  of each list
--             p_search  a part of the queues' names; p_sort  as for job_queues_measured_v1
--             p_running_offset, p_errors_offset, p_queues_offset  how many entries each list skips
-- Returns:    JSON objects in this order of `list`: 0 the rest of the answer, 1 a running job, 2 an
--             error with its latest job.
--             The job's id is txn, or that of frame `index` in blob, which is empty if it is that
--             of the row before.
--             Both are NULL if its segment is very large.
-- Algorithm:  it reads every running job of a job partition, but only a sample of each group's
--             retries, dead letters and named partitions, so its cost does not grow with the
--             backlog. With many groups, the samples are smaller.
-- Tables:     queues, log_catalog, log_dlq, log_work, those of the functions called (read)
-- Locks:      none
create or replace function queen.jobs_overview_v1(
    p_queue text,
    p_limit int,
    p_search text,
    p_sort text,
    p_running_offset int,
    p_errors_offset int,
    p_queues_offset int
)
returns table (list int, entry text, blob bytea, index int, txn bytea, progress bytea)
language plpgsql stable
set work_mem = '32MB' set enable_seqscan = off set enable_bitmapscan = off
set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
    c_now constant timestamptz := clock_timestamp();
    c_segment_bytes constant bigint := 4 << 20;
    c_blob_bytes constant bigint := 16 << 20;
    c_named_size constant int := 5; -- the sample in a named partition
    c_list_totals constant int := 0; -- this and the next two: the values of `list`
    c_list_running constant int := 1;
    c_list_errors constant int := 2;
    c_running_end constant bigint := p_running_offset::bigint + p_limit;
    c_queues constant uuid[] := array(
        select queue.id
        from (
            select *
            from queen.queues
            where p_queue = ''
            union all
            select *
            from queen.queues
            where p_queue <> '' and queues.name = p_queue
        ) as queue
        where queen.scope_covers_v1(
              queue.name, (select queen.scope_queues_v1()),
              (select queen.claim_prefixes_v1(queen.scope_queues_v1())))
          and queen.listing_finds_v1(queen.name_plain_v1(queue.name), p_search)
          and (queen.spread_in_effect_v1(queue.spread, queue.lease_scope) < 0
               or exists (
                   select from queen.log_catalog_named_v1(queue.id, queen.job_partition_name_v1())
               ))
    );
    c_groups constant queen.log_groups[] := array(
        select job_group
        from unnest(c_queues) as queue (id), queen.job_groups_v1(queue.id) as job_group
    );
    -- the size of each group's samples
    c_size constant int := least(greatest(4000 / greatest(cardinality(c_groups), 1), 20), 200);
begin
    return query
    -- 1. For each group, find the job partition and the first partitions of its work list.
    with groups as materialized (
        select job_group.id,
               job_group as member,
               job_group.queue_id, job_group.consumer_group,
               queen.job_partition_of_v1(job_group.queue_id) as jobs_id,
               (
                   select queen.name_plain_v1(queues.name)
                   from queen.queues
                   where queues.id = job_group.queue_id
               ) as queue,
               array(
                   select work.partition_id
                   from queen.log_listed_v1(job_group.queue_id, job_group.id) as work
                   limit c_size + 1
               ) as listed
        from unnest(c_groups) as job_group
    ),
    -- 2. Read the running jobs of those partitions, and a sample of the failed ones.
    sample as materialized (
        select groups.id as group_id, sampled.id as partition_id, job.*
        from groups
        cross join lateral (
            select groups.jobs_id
            union
            select unnest(groups.listed)
        ) as sampled (id)
        cross join lateral queen.jobs_sample_v1(
            groups.member, sampled.id,
            case when sampled.id = groups.jobs_id then c_size else c_named_size end,
            c_now) as job
    ),
    -- 3. Read each group's newest dead letters.
    letters as materialized (
        select groups.id as group_id, letter.*
        from groups, queen.job_letters_newest_v1(groups.member, c_size + 1) as letter
    ),
    -- 4. Note which of a group's samples may be incomplete.
    cuts as materialized (
        select groups.id,
               cardinality(groups.listed) > c_size as partitions,
               cardinality(groups.listed) > c_size
               or groups.id in (select sample.group_id from sample where sample.is_cut) as retrying,
               groups.id in (
                   select letters.group_id
                   from letters
                   group by letters.group_id
                   having count(*) > c_size
               ) as dead
        from groups
    ),
    -- 5. Count each group's failures by cause, and keep the latest job of each cause.
    failures as (
        select sample.group_id, sample.partition_id, sample."offset", sample.outcome, sample.error,
               sample.failed_at, null::bytea as txn
        from sample
        where sample.outcome is not null
        union all
        select letters.group_id, letters.partition_id, letters."offset", 'dead' as outcome,
               letters.error, letters.failed_at, letters.txn
        from letters
        where not letters.is_rewound
    ),
    errors as materialized (
        select distinct on (failure.group_id, failure.cause)
               failure.*,
               count(*) over same_cause as jobs,
               count(*) filter (where failure.outcome = 'retrying') over same_cause as retrying,
               count(*) filter (where failure.outcome = 'dead') over same_cause as dead
        from (
            select failures.*, queen.dlq_cause_v1(failures.error) as cause from failures offset 0
        ) as failure
        window same_cause as (partition by failure.group_id, failure.cause)
        order by failure.group_id, failure.cause, failure.failed_at desc, failure."offset" desc
    ),
    -- 6. Choose a page of each list.
    shown as materialized (
        -- 6a. Running jobs, the longest running first. A row of the sample may stand for a batch.
        (
            select c_list_running as list,
                   row_number()
                       over (
                           order by batch.started_at, batch.group_id, batch.partition_id,
                                    job_offset) as place,
                   batch.group_id, batch.partition_id,
                   job_offset as "offset",
                   null::bytea as txn,
                   json_build_object(
                       'attempts', batch.attempts,
                       'startedAt', queen.time_text_v1(batch.started_at)::json,
                       'leaseExpiresAt', queen.time_text_v1(batch.expires_at)::json) as fields
            from (
                     select *
                     from sample
                     where sample.running > 0
                     order by sample.started_at, sample.group_id, sample.partition_id,
                              sample."offset"
                     limit c_running_end
                 ) as batch,
                 generate_series(
                     batch."offset",
                     batch."offset" + least(batch.running, c_running_end) - 1) as job_offset
            order by 2
            limit p_limit
            offset p_running_offset
        )
        union all
        -- 6b. Errors: those of the last hour first, then the most frequent.
        (
            select c_list_errors as list,
                   row_number()
                       over (
                           order by errors.failed_at > c_now - interval '1 hour' desc,
                                    errors.jobs desc, errors.group_id, errors.cause) as place,
                   errors.group_id, errors.partition_id, errors."offset", errors.txn,
                   json_build_object(
                       'cause', errors.cause,
                       'retrying', errors.retrying,
                       'dead', errors.dead,
                       'dropped', errors.jobs - errors.retrying - errors.dead,
                       'atLeast', array_remove(
                           array[
                               case when cuts.retrying then 'retrying' end,
                               case when cuts.dead then 'dead' end],
                           null),
                       'lastError', nullif(errors.error, ''),
                       'lastFailedAt', queen.time_text_v1(errors.failed_at)::json) as fields
            from errors
            join cuts on cuts.id = errors.group_id
            order by 2
            limit p_limit
            offset p_errors_offset
        )
    ),
    -- 7. Render each entry, and find the segment that has its job's id. A dead letter needs none.
    located as (
        select shown.list, shown.place, shown.txn, message.blob, message.index,
               coalesce(queen.log_segment_size_v1(message.blob), 0) as bytes,
               coalesce(
                   message.segment = lag(message.segment) over (order by shown.list, shown.place),
                   false) as repeats,
               (
                   select job.progress
                   from queen.job_row_v1(shown.group_id, shown.partition_id, shown."offset") as job
                   where shown.list = c_list_running
               ) as progress,
               queen.json_extend_v1(
                   json_build_object(
                       'queue', groups.queue,
                       'consumerGroup', groups.consumer_group,
                       'offset', shown."offset",
                       'partition', (
                           select queen.partition_label_v1(catalog.name)
                           from queen.log_catalog_v1(shown.partition_id) as catalog
                       )),
                   queen.json_extend_v1(
                       shown.fields,
                       case
                           when shown.list = c_list_running
                               then queen.job_worker_v1(
                                   groups.member, shown.partition_id, shown."offset")
                       end)) as entry
        from shown
        join groups on groups.id = shown.group_id
        left join lateral (
            select *
            from queen.job_message_v1(groups.member, 'log', shown.partition_id, shown."offset")
            where shown.txn is null
            offset 0
        ) as message on true
    ),
    -- 8. Put the totals first. Leave out a segment that is too large or exceeds the byte budget.
    entries (list, place, entry, blob, index, txn, progress) as (
        select c_list_totals as list, 0 as place,
               queen.json_extend_v1(
                   json_build_object(
                       'sampleSize', c_size,
                       'runningTotal', (select coalesce(sum(sample.running), 0) from sample),
                       'runningSampled', exists (select from cuts where cuts.partitions),
                       'errorsTotal', (select count(*) from errors),
                       'errorsSampled', exists (select from cuts where cuts.retrying or cuts.dead),
                       'minutes', queen.job_minutes_v1(c_queues)),
                   queen.job_queues_measured_v1(
                       c_queues, p_limit, p_queues_offset, p_sort,
                       p_dead => array(
                           select distinct errors.group_id from errors where errors.dead > 0
                       ),
                       p_failing => array(
                           select distinct errors.group_id
                           from errors
                           where errors.jobs > errors.dead
                       ))),
               null::bytea as blob, null::int as index, null::bytea as txn, null::bytea as progress
        union all
        select located.list, located.place, located.entry,
               case
                   when located.bytes <= c_segment_bytes
                       and coalesce(
                           sum(located.bytes)
                               filter (
                                   where located.bytes <= c_segment_bytes and not located.repeats)
                               over (order by located.list, located.place),
                           0) <= c_blob_bytes
                       then case when located.repeats then '' else located.blob end
               end,
               located.index, located.txn, located.progress
        from located
    )
    select entries.list, entries.entry::text, entries.blob, entries.index, entries.txn,
           entries.progress
    from entries
    order by entries.list, entries.place;
end
$$;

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
    p_search text default '',
    p_sort text default '',
    p_running_offset int default 0,
    p_errors_offset int default 0,
    p_queues_offset int default 0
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
    c_running_end constant bigint := p_running_offset::bigint + p_limit;
    c_queues constant uuid[] := array(
        select q.id
        from (
            select *
            from queen.queues x
            where p_queue = ''
            union all
            select *
            from queen.queues x
            where p_queue <> '' and x.name = p_queue
        ) as q
        where queen.scope_has_v1(q.name)
          and queen.listing_finds_v1(queen.name_plain_v1(q.name), p_search)
          and (queen.spread_in_effect_v1(q.spread, q.lease_scope) < 0
               or exists (
                   select from queen.log_catalog_named_v1(q.id, queen.job_partition_name_v1())
               ))
    );
    c_groups constant queen.log_groups[] := array(
        select g from unnest(c_queues) as q (id), queen.job_groups_v1(q.id) as g
    );
    c_size constant int := least(greatest(4000 / greatest(cardinality(c_groups), 1), 20), 200);
begin
    return query
    with groups as materialized (
        select g.id,
               g as member,
               g.queue_id, g.consumer_group,
               queen.job_partition_of_v1(g.queue_id) as jobs_id,
               (
                   select queen.name_plain_v1(q.name)
                   from queen.queues q
                   where q.id = g.queue_id
               ) as queue,
               array(
                   select w.partition_id
                   from queen.log_listed_v1(g.queue_id, g.id) as w
                   limit c_size + 1
               ) as listed
        from unnest(c_groups) as g
    ), sample as materialized (
        select g.id as group_id, p.id as partition_id, s.*
        from groups g
        cross join lateral (
            select g.jobs_id
            union
            select unnest(g.listed)
        ) as p (id)
        cross join lateral queen.jobs_sample_v1(
            g.member, p.id,
            case when p.id = g.jobs_id then c_size else c_named_size end,
            c_now) as s
    ), letters as materialized (
        select g.id as group_id, d.*
        from groups g, queen.job_letters_newest_v1(g.member, c_size + 1) as d
    ), cuts as materialized (
        select g.id,
               cardinality(g.listed) > c_size as partitions,
               cardinality(g.listed) > c_size
               or g.id in (select s.group_id from sample s where s.is_cut) as retrying,
               g.id in (
                   select l.group_id
                   from letters l
                   group by l.group_id
                   having count(*) > c_size
               ) as dead
        from groups g
    ), failures as (
        select s.group_id, s.partition_id, s."offset", s.outcome, s.error, s.failed_at,
               null::bytea as txn
        from sample s
        where s.outcome is not null
        union all
        select l.group_id, l.partition_id, l."offset", 'dead', l.error, l.failed_at, l.txn
        from letters l
        where not l.is_rewound
    ), errors as materialized (
        select distinct on (f.group_id, f.cause) f.*,
                        count(*) over w as jobs,
                        count(*) filter (where f.outcome = 'retrying') over w as retrying,
                        count(*) filter (where f.outcome = 'dead') over w as dead
        from (select x.*, queen.dlq_cause_v1(x.error) as cause from failures x offset 0) as f
        window w as (partition by f.group_id, f.cause)
        order by f.group_id, f.cause, f.failed_at desc, f."offset" desc
    ), shown as materialized (
        (
            select 1 as list,
                   row_number()
                       over (order by r.started_at, r.group_id, r.partition_id, o) as place,
                   r.group_id, r.partition_id,
                   o as "offset",
                   null::bytea as txn,
                   json_build_object(
                       'attempts', r.attempts,
                       'startedAt', queen.time_text_v1(r.started_at)::json,
                       'leaseExpiresAt', queen.time_text_v1(r.expires_at)::json) as fields
            from (
                     select *
                     from sample s
                     where s.running > 0
                     order by s.started_at, s.group_id, s.partition_id, s."offset"
                     limit c_running_end
                 ) as r,
                 generate_series(r."offset", r."offset" + least(r.running, c_running_end) - 1) as o
            order by 2
            limit p_limit
            offset p_running_offset
        )
        union all
        (
            select 2,
                   row_number()
                       over (
                           order by e.failed_at > c_now - interval '1 hour' desc,
                                    e.jobs desc, e.group_id, e.cause),
                   e.group_id, e.partition_id, e."offset", e.txn,
                   json_build_object(
                       'cause', e.cause,
                       'retrying', e.retrying,
                       'dead', e.dead,
                       'dropped', e.jobs - e.retrying - e.dead,
                       'atLeast', array_remove(
                           array[
                               case when c.retrying then 'retrying' end,
                               case when c.dead then 'dead' end],
                           null),
                       'lastError', nullif(e.error, ''),
                       'lastFailedAt', queen.time_text_v1(e.failed_at)::json)
            from errors e
            join cuts c on c.id = e.group_id
            order by 2
            limit p_limit
            offset p_errors_offset
        )
    ), located as (
        select s.list, s.place, s.txn, m.blob, m.index,
               coalesce(queen.log_segment_size_v1(m.blob), 0) as bytes,
               coalesce(
                   m.segment = lag(m.segment) over (order by s.list, s.place), false) as repeats,
               (
                   select j.progress
                   from queen.job_row_v1(s.group_id, s.partition_id, s."offset") as j
                   where s.list = 1
               ) as progress,
               queen.json_extend_v1(
                   json_build_object(
                       'queue', g.queue,
                       'consumerGroup', g.consumer_group,
                       'offset', s."offset",
                       'partition', (
                           select queen.partition_label_v1(k.name)
                           from queen.log_catalog_v1(s.partition_id) as k
                       )),
                   queen.json_extend_v1(
                       s.fields,
                       case
                           when s.list = 1
                               then queen.job_worker_v1(g.member, s.partition_id, s."offset")
                       end)) as entry
        from shown s
        join groups g on g.id = s.group_id
        left join lateral (
            select *
            from queen.job_message_v1(g.member, 'log', s.partition_id, s."offset")
            where s.txn is null
            offset 0
        ) as m on true
    ), entries (list, place, entry, blob, index, txn, progress) as (
        select 0, 0,
               queen.json_extend_v1(
                   json_build_object(
                       'sampleSize', c_size,
                       'runningTotal', (select coalesce(sum(s.running), 0) from sample s),
                       'runningSampled', exists (select from cuts c where c.partitions),
                       'errorsTotal', (select count(*) from errors),
                       'errorsSampled', exists (select from cuts c where c.retrying or c.dead),
                       'minutes', queen.job_minutes_v1(c_queues)),
                   queen.job_queues_measured_v1(
                       c_queues, p_limit, p_queues_offset, p_sort,
                       p_dead => array(select distinct e.group_id from errors e where e.dead > 0),
                       p_failing => array(
                           select distinct e.group_id from errors e where e.jobs > e.dead
                       ))),
               null::bytea, null::int, null::bytea, null::bytea
        union all
        select l.list, l.place, l.entry,
               case
                   when l.bytes <= c_segment_bytes
                       and coalesce(
                           sum(l.bytes) filter (where l.bytes <= c_segment_bytes and not l.repeats)
                               over (order by l.list, l.place),
                           0) <= c_blob_bytes
                       then case when l.repeats then '' else l.blob end
               end,
               l.index, l.txn, l.progress
        from located l
    )
    select e.list, e.entry::text, e.blob, e.index, e.txn, e.progress
    from entries e
    order by e.list, e.place;
end
$$;

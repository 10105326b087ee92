-- message_detail_v1: one message with everything known about it.
--
-- Parameters: p_partition_id  that of a job also gives the offset
--             p_hash    of its transaction id: the lowest retained offset with it is meant
--             p_offset  its offset, when that is known already
--             p_txn     its transaction id, if a dead letter may stand for a message that the log does not have
-- Returns:    no row when the partition does not exist. offset is NULL when the hash is not known;
--             scan_below is where segments without known hashes end. config and consumer_groups: JSON.
--             last_errors: JSON, of the groups that are retrying it; NULL = none. facts: of job_facts_json_v1, or ''
--             is_letter: blob is only the payload, or NULL, and letter_message_id has the message's id
-- Algorithm:  a replay with onlyFailedGroup has its original's offset and an id of its own, so the hash chooses between them.
-- Tables:     log_partitions, queues, log_txns, log_segments, log_consumers, log_dlq, log_jobs (read)
-- Locks:      none
create or replace function queen.message_detail_v1(p_partition_id uuid, p_hash bytea, p_offset bigint, p_txn bytea default null)
returns table (partition text, queue text, namespace text, task text, priority int, scan_below bigint, "offset" bigint,
               base_offset bigint, created_at timestamptz, blob bytea, status text, consumed_by int,
               total_groups int, lease_expires_at timestamptz, queue_mode boolean, error text, retry_count int,
               config text, consumer_groups text, last_errors text, facts text, is_letter boolean, letter_message_id uuid)
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select queen.partition_label_v1(p.name), queen.name_plain_v1(q.name), q.namespace, q.task, q.priority, p.txns_start,
           s.off, s.base_offset, s.created_at, s.blob,
           case when s.off is not null then r.status end, r.consumed_by, r.total_groups, r.lease_expires_at, r.has_queue_mode,
           coalesce(d.error, (r.job).last_error), coalesce(d.retry_count, (r.job).failures, (
               select max(h.failures) from unnest(r.group_ids) as x (id), lateral (select * from queen.job_attempts_v1(x.id, p.id, s.off) limit 1) as h), 0),
           json_build_object('leaseTime', q.lease_time, 'retryLimit', q.retry_limit, 'retryDelay', q.retry_delay,
                             'ttl', q.ttl, 'priority', q.priority)::text,
           coalesce(u.groups, '[]'), u.errors, coalesce(queen.job_facts_json_v1(r.job)::text, ''), s.is_letter, s.message_id
    from queen.log_partition_v1(queen.job_partition_v1(p_partition_id)) as p
    join queen.queues q on q.id = p.queue_id
    cross join lateral (
        select coalesce(p_offset, queen.job_offset_v1(p_partition_id),
                        (select min(f.found) from queen.log_txn_find_v1(p.id, array[p_hash], greatest(p.txns_start, p.log_start), null, null) as f),
                        (select min(shown."offset")
                         from queen.log_groups c, queen.jobs_returned_v1(c.id, p_hash) as j,
                              queen.message_shown_v1(j.partition_id, j."offset") as shown
                         where c.queue_id = any (queen.queue_with_filters_v1(q.name))
                           and shown.partition_id = p.id and j.due_at < 'infinity' and j.blob is not null),
                        (select e."offset" from queen.dlq_of_address_v1(p.id, p_txn) as x, lateral (select * from queen.log_dlq y where y.id = x.id limit 1) as e
                         order by x.failed_at desc limit 1)) as off
        offset 0) as a
    left join lateral (
        select a.off, a.off as base_offset, j.created_at, j.blob, false as is_letter, null::uuid as message_id
        from queen.log_groups c, queen.message_served_v1(c.consumer_group, p.id, a.off) as served,
             queen.job_row_v1(c.id, served.partition_id, served."offset") as j
        where c.queue_id = any (queen.queue_with_filters_v1(q.name)) and j.hash = p_hash and j.blob is not null
        union all
        select a.off, a.off, coalesce(e.created_at, e.failed_at), e.payload, true, e.message_id
        from queen.log_dlq e
        where e.partition_id = p.id and e."offset" = a.off and (e.transaction_id = p_txn) is true
          and (a.off < p.log_start or p_txn like 'dlq:%')
        union all
        select a.off, l.base_offset, l.created_at, l.blob, false, null from queen.log_segments_at_v1(array[p.id], array[a.off]) as l
        limit 1) as s on true
    cross join lateral queen.messages_standing_v1(p.id, array[s.off]) as r
    cross join lateral queen.message_groups_json_v1(q, p, s.off, s.created_at) as u
    left join lateral (
        select e.error, e.retry_count from queen.log_dlq e
        where e.partition_id = p.id and e."offset" = s.off order by e.failed_at desc limit 1) as d on true
    where queen.scope_has_v1(q.name);
$$;

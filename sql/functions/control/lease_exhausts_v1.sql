-- lease_exhausts_v1: whether the end of a group's lease uses up maxDeliveries, so that the next
-- claim retires its message.
--
-- Parameters: as of lease_end_v1
-- Returns:    no row if it does not
--             outcome  'dead_letter' or 'dropped'
--             certain  false = only a pop for a single message retires it; see lease_expiries_v1
-- Tables:     queues, log_catalog, log_partitions, log_consumers, log_jobs, those of
--             suspect_is_reprieved_v1 (read)
-- Locks:      none
create or replace function queen.lease_exhausts_v1(
    p_group text, p_queue text, p_partition text, p_ids text
)
returns table (outcome text, certain boolean)
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select case
               when q.dead_letter_queue or q.dlq_after_max_retries then 'dead_letter'
               else 'dropped'
           end,
           e.certain
    from queen.queues q
    cross join lateral queen.options_in_force_v1(q, p_group) as in_force
    cross join lateral queen.lease_partitions_named_v1(q.id, p_partition) as k
    cross join lateral queen.log_partition_v1(k.id) as p
    cross join lateral queen.log_cursor_v1(k.id, p_group) as c
    cross join lateral queen.log_group_v1(q.id, p_group) as g
    cross join lateral (select greatest(c.committed + 1, p.log_start) as head) as h
    cross join lateral (
        select (c.sizing).alone_upto is not null
        or (queen.lease_expiries_v1(
                c.expiries, in_force.max_deliveries, h.head, c.attempt_offset, c.batch_end,
                null)).exhausted is true as certain
        where c.batch_end >= h.head
          and c.lease_conflated is not true
          and (queen.lease_expiries_v1(
                   c.expiries, in_force.max_deliveries, h.head, c.attempt_offset, c.batch_end,
                   1)).exhausted
          and not queen.suspect_is_reprieved_v1(
              q, g, k.id, null, c.lease_acquired_at, (c.expiries).reprieve, clock_timestamp())
        union all
        select true
        from queen.jobs_in_state_v1(
            queen.log_group_id_v1(q.id, p_group), k.id, c.jobs_floor, 'running') as j
        where (j."offset" = k.job) is not false
          and queen.change_ids_name_v1(p_ids, j)
          and queen.job_expiries_v1(j, 'infinity') >= queen.delivery_limit_v1(q, p_group)
          and (queen.job_expiries_v1(j, 'infinity') < (j.reprieve).expiries) is not true
          and not queen.suspect_is_reprieved_v1(
              q, g, k.id, j."offset", j.leased_at, j.reprieve, clock_timestamp())
    ) as e
    where q.name = p_queue and queen.change_ids_misfit_v1(p_ids, k.id, p_group, k.job) is null
    limit 1;
$$;

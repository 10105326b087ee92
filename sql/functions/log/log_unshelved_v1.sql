-- log_unshelved_v1: log_listed_v1 for a search. It leaves out the rows that are shelved beyond
-- p_now, and has no order.
--
-- Parameters: p_most  the caller needs only so many of the lowest positions; NULL = all
-- Algorithm:  the clear of a large queue frees cursors before it changes them, so no row counts as
--             shelved meanwhile.
-- Tables:     log_work, log_sweeps (read)
-- Locks:      none
create or replace function queen.log_unshelved_v1(
    p_queue queen.queues,
    p_group_id bigint,
    p_now timestamptz,
    p_after bigint default 0,
    p_upto bigint default 9223372036854775807,
    p_most int default null
)
returns table (partition_id uuid, "position" bigint)
language sql stable
as $$
    select l.partition_id, l.position
    from (
        select greatest(p_after + 1, s.floor) as first
        from queen.log_sweeps s
        order by s.generation desc
        limit 1
    ) as f
    cross join lateral (
        (
            select w.partition_id, w.position
            from queen.log_work w
            where w.group_id = p_group_id
              and w.group_id > 0
              and w.shelved_until = '-infinity'
              and w.position between f.first and p_upto
            order by w.position
            limit p_most
        )
        union all
        (
            select w.partition_id, w.position
            from queen.log_work w
            where w.group_id = p_group_id
              and w.group_id > 0
              and w.shelved_until <= 'infinity'
              and w.shelved_until > '-infinity'
              and w.position between f.first and p_upto
              and w.shelved_until <= case
                  when p_queue.cleared_before is null then p_now
                  else 'infinity'
              end
            order by w.shelved_until
        )
    ) as l;
$$;

-- job_claimable_at_v1: since when a job cursor has something to claim, or when to look again; NULL
-- = nothing is pending.
--
-- Algorithm:  a new job counts from its push, but nothing from before the cursor was last served,
--             so that it takes turns with ordered partitions. Every finished job leaves a dead
--             entry in the index of due times, up to leaseTime ahead, so the search for the next
--             one ends after a second.
-- Tables:     queues, log_groups, log_partitions, log_consumers, log_segments, log_jobs (read)
-- Locks:      none
create or replace function queen.job_claimable_at_v1(
    p_partition_id uuid, p_group text, p_now timestamptz
)
returns timestamptz
language plpgsql stable
set enable_sort = off
as $$
declare
    c_until constant timestamptz := p_now + interval '1 second';
begin
    return (
        select greatest(
            d.at, least(coalesce(c.released_at, d.at), p_now - interval '1 microsecond'))
        from queen.log_partition_v1(p_partition_id) as p
        join queen.queues q on q.id = p.queue_id
        cross join lateral queen.log_group_v1(q.id, p_group) as g
        cross join queen.log_cursor_v1(p_partition_id, p_group) as c
        left join lateral (
            select x.created_at
            from queen.log_head_v1(p.id, c.committed + 1) as x
            where c.committed < p.last_offset
            offset 0
        ) as h on true
        cross join lateral queen.claim_hold_v1(
            row(c.*), p_now, row(q.*), p.last_offset - c.committed, h.created_at) as hold
        cross join lateral (
            select least(
                case
                    when h.created_at is not null
                        then coalesce(
                            hold.delayed_until,
                            least(h.created_at, p_now - interval '1 microsecond'))
                end,
                case when c.jobs_floor < 'infinity' then c_until end,
                (
                    select j.due_at
                    from queen.jobs_open_v1(g.id, p.id, c.jobs_floor, c_until) as j
                    limit 1
                )) as at
            offset 0
        ) as d
        where d.at is not null
    );
end
$$;

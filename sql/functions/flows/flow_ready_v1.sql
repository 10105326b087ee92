-- flow_ready_v1: the first held jobs of a key whose conditions hold (README.md), in their order.
--
-- Returns:    again_at  NULL for at most p_most jobs that may go now. A last row may say when to ask again instead.
-- Tables:     flow_jobs, outbox (read)
-- Locks:      none
create or replace function queen.flow_ready_v1(p_key text, p_most int, p_now timestamptz)
returns table (message_id uuid, queue text, timer_key text, again_at timestamptz)
language sql stable
as $$
    select r.*
    from (select * from queen.flow_rows_v1(p_key, 'held', 1, 2, 1) as x where x.due_at <= p_now offset 0) as h
    cross join lateral (select count(*) as jobs
                        from queen.flow_rows_v1(p_key, 'open', 0, 2, coalesce(h.concurrency, 1))) as o
    cross join lateral (
        select j.message_id, j.queue, j.timer_key, case when j.rank > p.room then p_now end
        from (select o.jobs + count(*) as taken, least(h.concurrency - o.jobs - count(*), p_most) as room
              from (select from queen.flow_jobs x where x.key = h.key and x.cools_until > p_now
                    order by x.cools_until limit h.concurrency - o.jobs) as c) as p
        cross join lateral (
            select n.*, bool_and(n.due_at <= p_now and p.taken + n.rank <= n.concurrency)
                        over (rows unbounded preceding) as fits
            from (select x.*, row_number() over (rows unbounded preceding) as rank
                  from queen.flow_rows_v1(p_key, 'held', 1, 1, p.room + 1) as x) as n) as j
        where h.kind = 1 and p.room > 0 and j.fits
        union all
        select h.message_id, h.queue, h.timer_key,
               (select p_now + interval '50 ms' from queen.outbox b
                where b.flow is not null and (b.flow ->> 'key') collate "C" = queen.name_plain_v1(h.key)
                  and (not b.flow ? 'after' or b.deliver_at <= h.due_at)
                  and queen.name_tenant_v1(b.queue) = queen.name_tenant_v1(h.key) limit 1)
        where case when h.kind = 2 and o.jobs = 0
                   then not exists (select from queen.flow_rows_v1(p_key, 'held', 0, 0, 1))
                        and not queen.flow_is_blocked_v1(row(h.*)) end) as r;
$$;

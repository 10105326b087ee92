-- parked_add_v1: records a count of one worker's long polls.
--
-- Parameters: p_worker  its process id
--             p_queues, p_polls  aligned; a queue may occur several times. Empty once the last poll
--                 has left.
-- Algorithm:  a minute keeps the latest count, and each queue's highest. The row is written only
--             when the count changes, and the commit waits for neither the disk nor a standby.
-- Tables:     parked_minute (insert, update), queues (read)
-- Locks:      the parked_minute row
create or replace function queen.parked_add_v1(
    p_host text, p_worker int, p_queues text[], p_polls int[]
)
returns void
language plpgsql
as $$
declare
    c_minute constant timestamptz := date_trunc('minute', clock_timestamp());
    v_known queen.parked_minute;
begin
    set local synchronous_commit = off;
    select *
    into v_known
    from queen.parked_minute m
    where (m.minute, m.host, m.worker) = (c_minute, p_host, p_worker);
    insert into queen.parked_minute as m (minute, host, worker, polls, latest)
    select c_minute, p_host, p_worker, n.risen, n.latest
    from (
        select coalesce(
                   jsonb_object_agg(q.id, s.polls)
                       filter (where s.polls > coalesce((v_known.polls -> q.id::text)::int, 0)),
                   '{}') as risen,
               coalesce(jsonb_object_agg(q.id, s.polls), '{}') as latest
        from (
            select u.queue, sum(u.polls) as polls
            from unnest(p_queues, p_polls) as u (queue, polls)
            group by u.queue
        ) as s
        cross join lateral (select x.id from queen.queues x where x.name = s.queue limit 1) as q
    ) as n
    where n.latest is distinct from v_known.latest
    on conflict (minute, host, worker)
    do update
    set polls = m.polls || excluded.polls, latest = excluded.latest;
end
$$;

-- parked_add_v1: adds a count of one worker's long polls to the time series.
--
-- Parameters: p_worker  its process id
--             p_queues, p_polls  aligned; a queue may occur several times
-- Algorithm:  a minute keeps each queue's highest count. The row is written only when one rises, and the commit
--             waits for neither the disk nor a standby.
-- Tables:     parked_minute (insert, update), queues (read)
-- Locks:      the parked_minute row
create or replace function queen.parked_add_v1(p_host text, p_worker int, p_queues text[], p_polls int[])
returns void
language plpgsql
as $$
declare
    c_minute constant timestamptz := date_trunc('minute', clock_timestamp());
    c_known constant jsonb := (select m.polls from queen.parked_minute m
                               where (m.minute, m.host, m.worker) = (c_minute, p_host, p_worker));
begin
    set local synchronous_commit = off;
    insert into queen.parked_minute as m (minute, host, worker, polls)
    select c_minute, p_host, p_worker, jsonb_object_agg(q.id, s.polls)
    from (select u.queue, sum(u.polls) as polls from unnest(p_queues, p_polls) as u (queue, polls) group by u.queue) as s
    cross join lateral (select x.id from queen.queues x where x.name = s.queue limit 1) as q
    where s.polls > coalesce((c_known -> q.id::text)::int, 0)
    having count(*) > 0
    on conflict (minute, host, worker) do update set polls = m.polls || excluded.polls;
end
$$;

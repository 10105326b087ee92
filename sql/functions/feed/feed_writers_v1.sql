-- feed_writers_v1: the other open transactions that may have stamped a segment.
--
-- Returns:    key   tells the transaction from any other; xids  its ids so far, or NULL
-- Algorithm:  log_allocate_v1 reads safe_time_mark before the clock, which locks that sequence
--             until the transaction ends. pg_locks shows the sessions of every role.
-- Tables:     pg_locks (read)
-- Locks:      none
create or replace function queen.feed_writers_v1()
returns table (key text, pid int, xids text[])
language plpgsql
as $$
begin
    return query
    select concat(held.pid, ' ', held.virtualtransaction), held.pid,
           array_agg(held.transactionid::text)
               filter (where held.locktype = 'transactionid' and held.mode = 'ExclusiveLock')
    from pg_locks held
    where held.pid is distinct from pg_backend_pid()
    group by held.pid, held.virtualtransaction
    having bool_or(
        held.relation = 'queen.safe_time_mark'::regclass
        and held.database = (select d.oid from pg_database d where d.datname = current_database()));
end
$$;

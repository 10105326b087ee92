-- parked_latest_v1: the last count of long polls of each worker, on all hosts.
--
-- Algorithm:  a worker with polls writes a row in the first seconds of each minute. One that has
--             not is taken to be gone.
-- Tables:     parked_minute (read)
-- Locks:      none
create or replace function queen.parked_latest_v1()
returns setof queen.parked_minute
language sql stable
as $$
    select distinct on (counted.host, counted.worker) counted.*
    from queen.parked_minute counted
    where counted.minute between date_trunc('minute', now() - interval '15 seconds') and now()
    order by counted.host, counted.worker, counted.minute desc;
$$;

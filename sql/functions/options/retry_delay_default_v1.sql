-- retry_delay_default_v1: the retryDelay that the calling host stores where nobody sets one.
--
-- The default of the column does not know the host's setting, so an insert into queues calls this.
create or replace function queen.retry_delay_default_v1()
returns int
language sql stable
as $$
    select coalesce(queen.host_default_v1('retry_delay')::int, 1000);
$$;

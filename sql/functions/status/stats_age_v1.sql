-- stats_age_v1: seconds since the queues were last measured, -1 = never.
--
-- Tables:     stats (read)
-- Locks:      none
create or replace function queen.stats_age_v1()
returns bigint
language sql stable
as $$
    select coalesce((select queen.seconds_since_v1(s.measured_at) from queen.stats s where s.topic = 'lag'), -1);
$$;

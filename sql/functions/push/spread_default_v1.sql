-- spread_default_v1: the option spread of a queue that the calling host creates; 0 = none.
create or replace function queen.spread_default_v1()
returns int
language sql stable
as $$
    select coalesce((queen.profile_defaults_v1(queen.host_default_v1('profile')) ->> 'spread')::int, 0);
$$;

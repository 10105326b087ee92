-- spread_default_v1: spread_in_effect_v1 of a queue that the calling host creates.
create or replace function queen.spread_default_v1()
returns int
language sql stable
as $$
    select queen.spread_in_effect_v1((d.defaults ->> 'spread')::int, d.defaults ->> 'lease_scope')
    from queen.profile_defaults_v1(queen.host_default_v1('profile'), not queen.host_knows_jobs_v1()) as d (defaults);
$$;

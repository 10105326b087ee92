-- spread_default_v1: spread_in_effect_v1 of a queue that the calling host creates.
create or replace function queen.spread_default_v1()
returns int
language plpgsql stable
as $$
declare
    c_defaults constant jsonb := queen.profile_defaults_v1(queen.host_default_v1('profile'));
begin
    return queen.spread_in_effect_v1((c_defaults ->> 'spread')::int, c_defaults ->> 'lease_scope');
end
$$;

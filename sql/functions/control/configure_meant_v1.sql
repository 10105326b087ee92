-- configure_meant_v1: the options of a call on a queue with a profile, without those that its
-- caller did not set.
--
-- Algorithm:  if all options of configure_client_defaults_v1 have those defaults, the caller has
--             set none of them. Otherwise a default only yields to that of the profile.
create or replace function queen.configure_meant_v1(p_options jsonb, p_profile text)
returns jsonb
language sql immutable
as $$
    select p_options
        - array(
            select o.option
            from queen.queue_options_v1() as o
            where queen.profile_defaults_v1(p_profile) <> '{}'
              and p_options -> o.option = c.sent -> o.option
              and (p_options @> c.sent or queen.profile_defaults_v1(p_profile) ? o.col)
        )
    from queen.configure_client_defaults_v1(p_options) as c (sent);
$$;

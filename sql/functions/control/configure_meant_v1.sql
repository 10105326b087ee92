-- configure_meant_v1: the options of a call, without those that its caller may not have set.
--
-- Algorithm:  a client's default never turns encryption off. The other defaults are obeyed, unless
--             the queue has a profile. Then, if all options of configure_client_defaults_v1 have
--             those defaults, the caller has set none of them. Otherwise a default only yields to
--             that of the profile.
create or replace function queen.configure_meant_v1(p_options jsonb, p_profile text)
returns jsonb
language sql stable
as $$
    select p_options
        - array(
            select o.option
            from queen.queue_options_v1() as o
            where queen.profile_defaults_v1(p_profile) <> '{}'
              and p_options -> o.option = c.sent -> o.option
              and (p_options @> c.sent or queen.profile_defaults_v1(p_profile) ? o.col)
        )
        - array(
            select 'encryptionEnabled'
            where p_options -> 'encryptionEnabled'
                = queen.configure_client_defaults_v1(p_options, true) -> 'encryptionEnabled'
        )
    from queen.configure_client_defaults_v1(p_options) as c (sent);
$$;

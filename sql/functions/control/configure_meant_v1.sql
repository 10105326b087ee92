-- configure_meant_v1: the options of a call on a queue with a profile, without those that its
-- caller did not set.
--
-- Algorithm:  create() of the JavaScript, Python and PHP clients always sends nine options. If all
--             have the clients' defaults, the caller has set none of them. Otherwise a default only
--             yields to that of the profile.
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
              and p_options ?& array(select jsonb_object_keys(c.sent))
              and (p_options @> c.sent or queen.profile_defaults_v1(p_profile) ? o.col)
        )
    from (
        select '{"leaseTime": 300, "retryLimit": 3, "priority": 0, "delayedProcessing": 0,
                 "windowBuffer": 0, "maxSize": 0, "retentionSeconds": 0,
                 "completedRetentionSeconds": 0, "encryptionEnabled": false}'::jsonb as sent
    ) as c;
$$;

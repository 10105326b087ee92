-- configure_client_defaults_v1: the options of a call that its caller may not have set.
--
-- Parameters: p_partly  five of the nine suffice, because JavaScript leaves out an option
--                 that its caller has set to undefined
-- Returns:    create() of the JavaScript, Python and PHP clients always sends nine options. If the
--             call has all of them, their defaults in those clients; otherwise an empty object.
create or replace function queen.configure_client_defaults_v1(
    p_options jsonb, p_partly boolean default false
)
returns jsonb
language sql immutable
as $$
    select case
        when p_options ?& array(select jsonb_object_keys(sent))
            or p_partly and (select count(*) from jsonb_each(sent) where p_options ? key) >= 5
            then sent
        else '{}'
    end
    from cast(
        '{"leaseTime": 300, "retryLimit": 3, "priority": 0, "delayedProcessing": 0,
          "windowBuffer": 0, "maxSize": 0, "retentionSeconds": 0,
          "completedRetentionSeconds": 0, "encryptionEnabled": false}' as jsonb) as sent;
$$;

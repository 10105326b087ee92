-- commits with the functions
-- SqsManagedSseEnabled was stored without effect, and is now the option encryptionEnabled.
-- migrate has checked that there is a key (app/ctl/migrate_sqs.h).
update queen.queues
set encryption_enabled =
        encryption_enabled or lower(sqs -> 'attributes' ->> 'SqsManagedSseEnabled') = 'true',
    sqs = nullif(
        jsonb_strip_nulls(
            sqs || jsonb_build_object(
                'attributes', nullif((sqs -> 'attributes') - 'SqsManagedSseEnabled', '{}'))),
        '{}')
where sqs -> 'attributes' ->> 'SqsManagedSseEnabled' is not null;

-- commits with the functions
-- These attributes of SQS were stored without effect. A queue that asked for encryption gets it.
-- migrate has named the queues (app/ctl/migrate_steps.h).
update queen.queues
set encryption_enabled = encryption_enabled
        or sqs -> 'attributes' ? 'KmsMasterKeyId'
        or lower(sqs -> 'attributes' ->> 'SqsManagedSseEnabled') is not distinct from 'true',
    sqs = nullif(
        jsonb_strip_nulls(
            sqs || jsonb_build_object(
                'attributes', nullif(
                    (sqs -> 'attributes') - '{Policy,KmsMasterKeyId,SqsManagedSseEnabled}'::text[],
                    '{}'))),
        '{}')
where sqs -> 'attributes' ?| '{Policy,KmsMasterKeyId,SqsManagedSseEnabled}';

-- commits with the functions
-- These attributes of SQS were stored without effect. A queue that asked for encryption gets it if
-- the hosts have a key; without one it would refuse every message.
update queen.queues
set encryption_enabled = true
where not encryption_enabled
  and (lower(sqs -> 'attributes' ->> 'SqsManagedSseEnabled') = 'true'
       or sqs -> 'attributes' ? 'KmsMasterKeyId')
  and exists (select from queen.system_state where key = 'encryption_key');

update queen.queues
set sqs = nullif(
    jsonb_strip_nulls(
        sqs || jsonb_build_object(
            'attributes', nullif(
                (sqs -> 'attributes') - '{Policy,KmsMasterKeyId,SqsManagedSseEnabled}'::text[],
                '{}'))),
    '{}')
where sqs -> 'attributes' ?| '{Policy,KmsMasterKeyId,SqsManagedSseEnabled}';

-- sqs_attributes_v1: the one table of the queue attributes that a client of SQS can name.
--
-- Returns:    type        integer, choice, redrive, allow or refused. An empty value removes an
--                 attribute of the last three, and is the only value of a refused one.
--             low, high   the range of an integer, or of the bytes of another value
--             usual       what applies while it is not set
--             is_fifo     only a FIFO queue has it
--             refusal     why a refused one cannot be set, and the remedy
create or replace function queen.sqs_attributes_v1()
returns table (
    name text,
    type text,
    low int,
    high int,
    choices text[],
    usual text,
    is_fifo boolean,
    refusal text
)
language sql immutable
as $$
    values ('VisibilityTimeout', 'integer', 0, 43200, null::text[], '30', false, null),
           ('MessageRetentionPeriod', 'integer', 60, 1209600, null, '345600', false, null),
           ('DelaySeconds', 'integer', 0, 900, null, '0', false, null),
           ('MaximumMessageSize', 'integer', 1024, 1048576, null, '1048576', false, null),
           ('ReceiveMessageWaitTimeSeconds', 'integer', 0, 20, null, '0', false, null),
           ('RedrivePolicy', 'redrive', 0, 1024, null, null, false, null),
           ('FifoQueue', 'choice', null, null, '{true,false}', null, true, null),
           ('ContentBasedDeduplication', 'choice', null, null, '{true,false}', 'false', true,
            null),
           ('DeduplicationScope', 'choice', null, null, '{queue,messageGroup}', 'queue', true,
            null),
           ('FifoThroughputLimit', 'choice', null, null, '{perQueue,perMessageGroupId}', 'perQueue',
            true, null),
           ('RedriveAllowPolicy', 'allow', 0, 4096, null, null, false, null),
           ('SqsManagedSseEnabled', 'choice', null, null, '{true,false}', 'false', false, null),
           ('KmsDataKeyReusePeriodSeconds', 'integer', 60, 86400, null, null, false, null),
           ('KmsMasterKeyId', 'refused', null, null, null, null, false,
            'Queen has no KMS; leave it out, and encrypt with SqsManagedSseEnabled'),
           ('Policy', 'refused', null, null, null, null, false,
            'Queen applies no policies; leave it out, and limit access with tokens');
$$;

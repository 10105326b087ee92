-- sqs_attributes_v1: the one table of the queue attributes that a client of SQS can set.
--
-- Returns:    type        integer, choice, text, json or redrive. An empty value removes an
--                 attribute of the last three.
--             low, high   the range of an integer, or of the bytes of another value
--             usual       what applies while it is not set
--             is_fifo     only a FIFO queue has it
--             is_unused   it is stored and protects nothing
create or replace function queen.sqs_attributes_v1()
returns table (
    name text,
    type text,
    low int,
    high int,
    choices text[],
    usual text,
    is_fifo boolean,
    is_unused boolean
)
language sql immutable
as $$
    values ('VisibilityTimeout', 'integer', 0, 43200, null::text[], '30', false, false),
           ('MessageRetentionPeriod', 'integer', 60, 1209600, null, '345600', false, false),
           ('DelaySeconds', 'integer', 0, 900, null, '0', false, false),
           ('MaximumMessageSize', 'integer', 1024, 1048576, null, '1048576', false, false),
           ('ReceiveMessageWaitTimeSeconds', 'integer', 0, 20, null, '0', false, false),
           ('RedrivePolicy', 'redrive', 0, 1024, null, null, false, false),
           ('FifoQueue', 'choice', null, null, '{true,false}', null, true, false),
           ('ContentBasedDeduplication', 'choice', null, null, '{true,false}', 'false', true,
            false),
           ('DeduplicationScope', 'choice', null, null, '{queue,messageGroup}', 'queue', true,
            false),
           ('FifoThroughputLimit', 'choice', null, null, '{perQueue,perMessageGroupId}', 'perQueue',
            true, false),
           ('Policy', 'json', 0, 20480, null, null, false, true),
           ('RedriveAllowPolicy', 'json', 0, 4096, null, null, false, true),
           ('KmsMasterKeyId', 'text', 0, 2048, null, null, false, true),
           ('KmsDataKeyReusePeriodSeconds', 'integer', 60, 86400, null, null, false, true),
           ('SqsManagedSseEnabled', 'choice', null, null, '{true,false}', 'false', false, true);
$$;

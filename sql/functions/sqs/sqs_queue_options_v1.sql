-- sqs_queue_options_v1: the options for configure_v2 that give a queue these attributes and tags.
--
-- Parameters: p_queue  of a new queue, only its name and lease_scope count
--             p_given  from sqs_attributes_given_v1
--             p_tags   all that it will have
-- Raises:     22Q02, 22Q03, 22Q04
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.sqs_queue_options_v1(
    p_queue queen.queues, p_given jsonb, p_tags jsonb
)
returns jsonb
language plpgsql stable
as $$
declare
    c_fifo constant boolean := queen.sqs_is_fifo_v1(p_queue);
    c_delay constant text := case
        when queen.sqs_is_ordered_v1(p_queue) then 'DelaySeconds'
        else ''
    end;
    c_visibility constant int := p_given ->> 'VisibilityTimeout';
    c_retention constant int := p_given ->> 'MessageRetentionPeriod';
    c_stored constant jsonb := jsonb_strip_nulls(
        (coalesce(p_queue.sqs -> 'attributes', '{}') || p_given)
            - array[
                'FifoQueue', 'MessageRetentionPeriod', 'SqsManagedSseEnabled', c_delay,
                case when c_visibility > 0 then 'VisibilityTimeout' end]);
    v_name text;
    v_target queen.queues;
begin
    perform queen.sqs_tags_check_v1(p_tags);
    if (p_given ->> 'FifoQueue')::boolean <> c_fifo then
        raise exception 'FifoQueue cannot be changed' using errcode = '22Q02';
    elsif p_given ?| '{FifoThroughputLimit,DeduplicationScope}'
        and c_stored ->> 'FifoThroughputLimit' = 'perMessageGroupId'
        and c_stored ->> 'DeduplicationScope' is distinct from 'messageGroup'
    then
        raise exception 'FifoThroughputLimit perMessageGroupId needs DeduplicationScope '
            'messageGroup'
            using errcode = '22Q02';
    end if;
    if p_given ->> 'RedrivePolicy' is not null then
        v_name := queen.sqs_target_check_v1(p_queue.name, p_given ->> 'RedrivePolicy');
        select * into v_target from queen.queues q where q.name = v_name;
        if not found or queen.sqs_is_fifo_v1(v_target) <> c_fifo then
            raise exception 'RedrivePolicy: the dead-letter queue "%" %',
                left(queen.name_plain_v1(v_name), 80),
                case
                    when not found then 'does not exist'
                    when c_fifo then 'must be a FIFO queue too'
                    else 'must be a standard queue too'
                end
                using errcode = '22Q02';
        end if;
    end if;
    return jsonb_strip_nulls(
            jsonb_build_object(
                'leaseTime', greatest(coalesce(c_visibility, p_queue.lease_time), 1),
                'delayedProcessing', (p_given ->> c_delay)::int,
                'encryptionEnabled', (p_given ->> 'SqsManagedSseEnabled')::boolean,
                'retentionSeconds', c_retention,
                'retentionEnabled', c_retention > 0))
            || jsonb_build_object(
                'sqs', nullif(
                    jsonb_strip_nulls(
                        jsonb_build_object(
                            'attributes', nullif(c_stored, '{}'),
                            'tags', nullif(p_tags, '{}'))),
                    '{}'));
end
$$;

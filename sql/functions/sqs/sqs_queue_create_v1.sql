-- sqs_queue_create_v1: CreateQueue. A queue that has been configured is only compared with the
-- given attributes.
--
-- Returns:    as configure_v2
-- Algorithm:  the rules for names apply only to a new queue, so that a client can "create" any
--             native one.
--             A queue that its first use has created is converted, unless native consumers may rely
--             on its order.
-- Raises:     22Q01 to 22Q04, 22Q06, 22Q07
-- Tables, Locks: those of configure_v2; none for a queue that has been configured
create or replace function queen.sqs_queue_create_v1(
    p_queue text,
    p_attributes jsonb,
    p_tags jsonb,
    out answer jsonb,
    out warnings jsonb,
    out changed text[],
    out weakened text[]
)
language plpgsql
as $$
declare
    c_name constant text := queen.name_plain_v1(p_queue);
    c_fifo constant boolean := c_name like '%.fifo';
    c_asks_fifo constant boolean := lower(p_attributes ->> 'FifoQueue') = 'true';
    v_queue queen.queues;
    v_convertible boolean;
    v_given jsonb;
    v_asks_protection boolean;
    v_differing text;
begin
    -- 1. Check the name of a new queue.
    select * into v_queue from queen.queues where queues.name = p_queue;
    if not found then
        if c_name !~ e'^[A-Za-z0-9_-]+(\\.fifo)?$' or length(c_name) > 80 then
            raise exception 'QueueName must have 1 to 80 letters, digits, hyphens or underscores, '
                'including .fifo at the end for a FIFO queue'
                using errcode = '22Q03';
        elsif c_fifo <> queen.sqs_attribute_value_v1(
                'FifoQueue', coalesce(p_attributes ->> 'FifoQueue', 'false'))::boolean
        then
            raise exception 'QueueName must end in .fifo if FifoQueue is true, and only then'
                using errcode = '22Q03';
        end if;
    end if;

    -- 2. Set up a new queue, or one that only a schedule or a delayed push has created.
    if v_queue.id is null
        or (v_queue.made_by_schedule and (v_queue.sqs_closed_until > now()) is not true)
    then
        begin
            v_queue.name := p_queue;
            select *
            into answer, warnings, changed, weakened
            from queen.sqs_queue_set_up_v1(v_queue, p_attributes, p_tags, p_converts => false);
            return;
        exception when duplicate_object then
            null; -- another call has created it meanwhile, or it has been used
        end;
    end if;

    -- 3. Lock and reread a queue that may be unconfigured. Refuse one that is being deleted.
    if v_queue.id is null or v_queue.unconfigured or v_queue.made_by_schedule then
        select *
        into v_queue
        from queen.queues
        where queues.name = p_queue
        for update;
        if not found then
            raise serialization_failure using message = 'the queue was deleted meanwhile';
        end if;
    end if;
    if v_queue.sqs_closed_until > now() then
        raise exception 'the queue "%" is being deleted; try again in a few seconds',
            left(c_name, 80)
            using errcode = '22Q07';
    end if;

    -- 4. Convert a queue that its first use has created, unless native consumers have read it.
    v_convertible := v_queue.unconfigured is true and coalesce(c_asks_fifo, c_fifo) = c_fifo;
    if v_convertible
        and (not queen.sqs_queue_was_read_v1(v_queue.id) or queen.sqs_is_only_reader_v1(v_queue.id))
    then
        select *
        into answer, warnings, changed, weakened
        from queen.sqs_queue_set_up_v1(v_queue, p_attributes, p_tags, p_converts => true);
        return;
    end if;

    -- 5. Compare the given attributes with the queue's. A caller that asks for no encryption may
    -- use an encrypted queue. One that asks for a protection gets it or an error.
    v_given := queen.sqs_attributes_given_v1(
        p_attributes, queen.sqs_is_fifo_v1(v_queue) or c_asks_fifo is true);
    if v_given ->> 'SqsManagedSseEnabled' = 'false' then
        v_given := v_given - 'SqsManagedSseEnabled';
    end if;
    v_asks_protection := v_given ? 'SqsManagedSseEnabled'
        or (v_given ->> 'RedriveAllowPolicy')::jsonb ->> 'redrivePermission' <> 'allowAll';
    select string_agg(given.key, ', ')
    into v_differing
    from jsonb_each_text(v_given) as given
    join queen.sqs_attributes_v1() as known on known.name = given.key
    cross join lateral (
        select ('{"FifoQueue": "false"}'
                    || queen.sqs_queue_attributes_v1(v_queue)) ->> given.key as value
    ) as stored
    where case known.type
              when 'allow' then given.value::jsonb is distinct from stored.value::jsonb
              when 'redrive'
                  then exists (
                      select *
                      from queen.sqs_redrive_policy_v1(given.value)
                      except
                      select *
                      from queen.sqs_redrive_policy_v1(stored.value)
                  )
              when 'choice'
                  then stored.value is null
                  or given.value
                      is distinct from queen.sqs_attribute_value_v1(given.key, stored.value)
              else given.value is distinct from stored.value
          end;
    if v_differing is not null and (v_asks_protection or not v_convertible) then
        raise exception 'the queue "%" exists with another value for %; use SetQueueAttributes',
            left(c_name, 80), v_differing
            using errcode = '22Q06';
    end if;

    -- 6. Leave the queue as it is, and warn where it differs from what was asked for.
    perform queen.sqs_tags_check_v1(p_tags), queen.await_standby_v1();
    answer := '{}';
    warnings := case
        when coalesce(v_queue.sqs -> 'tags', '{}') @> p_tags then '[]'
        else '["tags were ignored, because the queue exists; use TagQueue"]'
    end;
    if v_convertible then
        warnings := warnings
            || to_jsonb(
                concat(
                    'the queue was left as it is, because native consumers may rely on its order',
                    '; use SetQueueAttributes to change ' || v_differing));
    end if;
    if c_fifo and not queen.sqs_is_ordered_v1(v_queue) then
        warnings := warnings
            || to_jsonb(text 'the queue exists as a job queue, which keeps no order');
    elsif not c_fifo and queen.sqs_is_ordered_v1(v_queue) then
        warnings := warnings
            || to_jsonb(
                text 'the queue exists and is ordered, with one message in flight for each '
                'partition; for a standard queue, configure it with profile jobs');
    end if;
    changed := '{}';
    weakened := '{}';
end
$$;

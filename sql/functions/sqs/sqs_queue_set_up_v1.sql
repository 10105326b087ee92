-- sqs_queue_set_up_v1: gives a new queue, or one that nobody has configured, the options of
-- CreateQueue.
--
-- Parameters: p_queue     of a new queue, only its name
--             p_converts  the queue has been used; otherwise it is new, or schedule_queue_adopt_v1
--                 must accept it
-- Returns:    as configure_v2
-- Algorithm:  programs may rely on a used queue, so no default of SQS applies to it.
-- Raises:     22Q01 to 22Q04, 22Q06; 42710 if the queue does not count as new
-- Tables:     log_catalog (read), those of configure_v2
-- Locks:      the caller holds a queue that it converts
create or replace function queen.sqs_queue_set_up_v1(
    p_queue queen.queues,
    p_attributes jsonb,
    p_tags jsonb,
    p_converts boolean,
    out answer jsonb,
    out warnings jsonb,
    out changed text[],
    out weakened text[]
)
language plpgsql
as $$
declare
    c_fifo constant boolean := queen.name_plain_v1(p_queue.name) like '%.fifo';
    c_given constant jsonb := queen.sqs_attributes_given_v1(p_attributes, c_fifo);
    c_cutoff constant timestamptz :=
        now() - make_interval(secs => (c_given ->> 'MessageRetentionPeriod')::int);
    v_options jsonb := jsonb_build_object(
        'profile', case when c_fifo then 'none' else 'jobs' end,
        'maxDeliveries', 0,
        'dedupWindowSeconds', 0);
    v_usual jsonb := (
        select jsonb_object_agg(a.name, a.usual)
        from queen.sqs_attributes_v1() as a
        where a.name in ('VisibilityTimeout', 'MessageRetentionPeriod')
    );
    v_notes jsonb := '[]';
begin
    if p_converts then
        if exists (
                select
                from queen.log_catalog k
                where k.queue_id = p_queue.id and k.oldest_live_at < c_cutoff
            )
        then
            raise exception 'the queue "%" exists with messages that this MessageRetentionPeriod '
                'would delete',
                left(queen.name_plain_v1(p_queue.name), 80)
                using errcode = '22Q06';
        end if;
        v_usual := '{}';
        v_options := v_options
            || jsonb_build_object(
                'dedupWindowSeconds', p_queue.dedup_window_seconds,
                'retentionEnabled', p_queue.retention_enabled,
                'completedRetentionSeconds', p_queue.completed_retention_seconds,
                'maxDeliveries', coalesce(p_queue.max_deliveries, 0));
        v_notes := jsonb_build_array(
            'the queue existed and was converted; it keeps its deduplication, '
            'and its retention and visibility timeout unless they were given');
    end if;
    p_queue.lease_scope := case when c_fifo then 'partition' else 'message' end;
    v_options := v_options || queen.sqs_queue_options_v1(p_queue, v_usual || c_given, p_tags);
    select *
    into answer, warnings, changed, weakened
    from queen.configure_v2(
        p_queue.name,
        jsonb_build_object(
            'mode', case when p_converts then 'replace' else 'create' end,
            'options', v_options),
        p_admin => true, -- the check above refuses a loss of messages to every role
        p_literal => true);
    warnings := warnings || v_notes;
    -- workers may have looked it up
    perform queen.queue_change_add_v1(p_queue.name) where p_queue.id is not null;
end
$$;

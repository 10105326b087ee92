-- sqs_queue_set_up_v1: gives a new queue, or one that nobody has configured, the options of CreateQueue.
--
-- Parameters: p_queue  of a new queue, only its name
-- Returns:    as configure_v2
-- Algorithm:  programs may rely on an old queue, so no default deletes its messages or ends its deduplication.
-- Raises:     22Q01 to 22Q04; 42710 if a new queue exists by now
-- Tables:     those of configure_v2
-- Locks:      the caller holds a queue that exists
create or replace function queen.sqs_queue_set_up_v1(
    p_queue queen.queues, p_attributes jsonb, p_tags jsonb,
    out answer jsonb, out warnings jsonb, out changed text[], out weakened text[])
language plpgsql
as $$
declare
    c_fifo constant boolean := queen.name_plain_v1(p_queue.name) like '%.fifo';
    v_options jsonb := jsonb_build_object('profile', case when c_fifo then 'none' else 'jobs' end,
                                          'maxDeliveries', 0, 'dedupWindowSeconds', 0);
    v_usual jsonb := (select jsonb_object_agg(a.name, a.usual) from queen.sqs_attributes_v1() as a
                      where a.name in ('VisibilityTimeout', 'MessageRetentionPeriod'));
    v_notes jsonb := '[]';
begin
    if p_queue.created_at < now() - interval '1 day' then
        v_usual := v_usual - 'MessageRetentionPeriod';
        v_options := v_options || jsonb_build_object(
            'dedupWindowSeconds', p_queue.dedup_window_seconds, 'retentionEnabled', p_queue.retention_enabled,
            'completedRetentionSeconds', p_queue.completed_retention_seconds);
        v_notes := jsonb_build_array('the queue is over a day old, so it keeps its deduplication'
            || case when p_attributes ? 'MessageRetentionPeriod' then '' else ' and retention' end);
    end if;
    p_queue.lease_scope := case when c_fifo then 'partition' else 'message' end;
    v_options := v_options
        || queen.sqs_queue_options_v1(p_queue, v_usual || queen.sqs_attributes_given_v1(p_attributes, c_fifo), p_tags);
    select * into answer, warnings, changed, weakened from queen.configure_v2(p_queue.name, jsonb_build_object(
        'mode', case when p_queue.id is null then 'create' else 'replace' end, 'options', v_options),
        false, p_literal => true);
    warnings := warnings || v_notes;
    perform queen.queue_change_add_v1(p_queue.name) where p_queue.id is not null; -- workers may have looked it up
end
$$;

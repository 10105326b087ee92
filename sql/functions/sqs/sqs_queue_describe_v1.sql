-- sqs_queue_describe_v1: GetQueueAttributes, without QueueArn.
--
-- Parameters: p_names  an array, which may have All
-- Returns:    an object of strings, as text; NULL = no such queue
-- Algorithm:  messages are counted only if a count is asked for. The limit bounds the rows of
--             retries that this reads.
-- Raises:     22Q01
-- Tables:     queues, those of job_counts_v2 (read)
-- Locks:      none
create or replace function queen.sqs_queue_describe_v1(p_queue text, p_names jsonb)
returns text
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_counts constant text[] :=
        '{ApproximateNumberOfMessages,ApproximateNumberOfMessagesNotVisible,'
        'ApproximateNumberOfMessagesDelayed}';
    c_unknown constant text :=
        (p_names - c_counts - '{All,QueueArn,CreatedTimestamp,LastModifiedTimestamp}'::text[]
             - array(select a.name from queen.sqs_attributes_v1() as a)) ->> 0;
    v_queue queen.queues;
    v_counts bigint[];
begin
    select * into v_queue from queen.queues q where q.name = p_queue;
    if not found then
        return null;
    elsif c_unknown is not null then
        raise exception 'AttributeNames: the attribute "%" is unknown', left(c_unknown, 64)
            using errcode = '22Q01';
    elsif not p_names ?| (c_counts || '{All}') then
        v_counts := '{0,0,0}';
    elsif queen.sqs_is_ordered_v1(v_queue) then
        select array[sum(l.pending - l.processing), sum(l.processing), 0]
        into v_counts
        from (
            select coalesce(i.pending, 0) as pending, 0 as processing
            from queen.queue_idle_v1(v_queue.id, '__QUEUE_MODE__') as i
            union all
            select p.pending, p.processing
            from queen.log_active_v1(v_queue.id) as a,
                 queen.partition_load_v2(a.id, '__QUEUE_MODE__', false) as p
        ) as l;
    else
        select array[c.ready, c.running + c.retrying, c.scheduled]
        into v_counts
        from queen.job_counts_v2(v_queue.id, '__QUEUE_MODE__', 10000) as c;
    end if;
    return (
        select coalesce(jsonb_object_agg(e.key, e.value), '{}')
        from jsonb_each(
            queen.sqs_queue_attributes_v1(v_queue) || jsonb_object(c_counts, v_counts::text[])
                || jsonb_build_object(
                    'CreatedTimestamp', floor(extract(epoch from v_queue.created_at))::text,
                    'LastModifiedTimestamp', floor(
                        extract(
                            epoch from greatest(
                                v_queue.created_at, v_queue.sqs_changed_at)))::text)) as e
        where p_names ?| array['All', e.key]
    );
end
$$;

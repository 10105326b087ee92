-- filter_change_v1: changes the condition of a filtered group, for messages pushed from now on.
--
-- Parameters: p_condition  in the text form; '' takes everything
-- Returns:    the answer of POST /api/v1/consumer-groups/:group/subscription, as text; NULL = the
--             group is not filtered in that queue
-- Tables:     queues, queue_sources (update), those of reader_rule_keep_v1
-- Locks, in order: the hidden queue's row FOR NO KEY UPDATE, its row of queue_sources
create or replace function queen.filter_change_v1(p_group text, p_queue text, p_condition text)
returns text
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    c_name constant text := queen.name_filter_v1(p_queue, p_group);
    v_old queen.queues;
begin
    select * into v_old from queen.queues where queues.name = c_name for no key update;
    if not found then
        return null;
    end if;
    if coalesce(v_old.reads_where, '') = p_condition then
        perform queen.await_standby_v1();
    else
        perform queen.reader_rule_keep_v1(link.group_id, v_old)
        from queen.queue_sources link
        where link.reader_id = v_old.id;
        update queen.queue_sources link
        set condition_version = link.condition_version + 1
        where link.reader_id = v_old.id;
        update queen.queues set reads_where = nullif(p_condition, '') where queues.id = v_old.id;
    end if;
    return json_build_object(
        'success', true, 'consumerGroup', p_group, 'queueName', queen.name_plain_v1(p_queue),
        'where', 'set');
end
$$;

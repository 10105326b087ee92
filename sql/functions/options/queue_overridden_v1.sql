-- queue_overridden_v1: the look-up of queue_for_group_v1, which is its only caller.
--
-- Tables:     group_options (read)
-- Locks:      none
create or replace function queen.queue_overridden_v1(p_queue queen.queues, p_group text)
returns queen.queues
language plpgsql stable
as $$
begin
    return jsonb_populate_record(
        p_queue,
        coalesce(
            (
                select own.overrides
                from queen.group_options as own
                where own.queue_id = p_queue.id and own.consumer_group = p_group
            ),
            '{}'));
end
$$;

-- dlq_retry_target_v1: checks that a replay with onlyFailedGroup has a reader.
--
-- Returns:    no row if the dead letter is gone. partition is '', which asks dlq_move_v2 for such a
--             replay.
--             origin is always NULL.
-- Raises:     22023 if its group has no subscription, so that nobody would receive the copy
-- Tables:     log_dlq, log_catalog, queues, log_groups, consumer_groups_metadata (read)
-- Locks:      none
create or replace function queen.dlq_retry_target_v1(p_id uuid)
returns table (queue text, group_id bigint, partition text, origin text)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    v_letter record;
begin
    select serving.id as queue_id, d.partition_id, d.consumer_group
    into v_letter
    from queen.log_dlq d
    left join queen.queues shown on shown.id = d.queue_id
    left join queen.queues serving
        on serving.name = queen.queue_serving_v1(shown.name, d.consumer_group)
    where d.id = p_id;
    if not found then
        return;
    end if;
    select g.id
    into group_id
    from queen.log_groups g
    join queen.consumer_groups_metadata m using (queue_id, consumer_group)
    where g.queue_id = v_letter.queue_id
      and g.consumer_group = v_letter.consumer_group
      and g.cursors_from is not null;
    if not found then
        raise exception '%: the group "%" does not read the queue now. Start its consumer first, '
            'or select other dead letters.',
            case
                when queen.dlq_keeps_id_v1(p_id)
                    then 'a job with a receipt returns only to its group'
                else 'onlyFailedGroup'
            end,
            left(v_letter.consumer_group, 64)
            using errcode = '22023';
    end if;
    return query
    select n.queue, group_id, '', null::text
    from queen.partition_names_v1(v_letter.partition_id) as n;
end
$$;

-- why_expired_unread_v1: the finding for each group that has lately had messages expire unread.
-- why_readers_v1 has that of a reading queue.
--
-- Tables:     those of group_losses_v1 and why_loss_words_v1 (read)
-- Locks:      none
create or replace function queen.why_expired_unread_v1(p_queue queen.queues)
returns table (lost_at timestamptz, finding json)
language sql stable
as $$
    select loss.lost_at,
           json_build_object(
               'state', 'expired_unread',
               'explanation', format(
                   '%s has deleted %s that the group %s had not finished.', words.subject,
                   queen.why_messages_v1(loss.messages), to_json(loss.consumer_group)),
               'remedy', format('Start or speed up its consumers, or %s.', words.remedy),
               'groups', array[loss.consumer_group],
               'count', loss.messages)
    from queen.served_groups_v1(p_queue) as served
    cross join queen.group_losses_v1(served.serving_id) as loss
    cross join queen.why_loss_words_v1(p_queue.id, loss.consumer_group) as words
    where queen.loss_is_recent_v1(loss.lost_at)
      and not queen.group_is_reader_v1(loss.consumer_group)
      and queen.group_is_served_v1(served.serving, loss.consumer_group);
$$;

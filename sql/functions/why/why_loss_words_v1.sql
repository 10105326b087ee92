-- why_loss_words_v1: how a finding names what has deleted a group's unread messages.
--
-- Parameters: p_of  follows the options in the remedy, to name their queue
-- Returns:    the subject of a sentence, and the remedy; no row if the group has lost nothing
-- Tables:     queues, log_groups, group_losses (read)
-- Locks:      none
create or replace function queen.why_loss_words_v1(
    p_queue_id uuid, p_group text, p_of text default ''
)
returns table (subject text, remedy text)
language sql stable
as $$
    select case
               when loss.truncated is null then limits.subject
               when loss.truncated = loss.messages then 'A forced truncation'
               else limits.subject || ' or a forced truncation'
           end,
           concat_ws(
               ' and ',
               case
                   when loss.truncated is distinct from loss.messages
                       then 'raise ' || case when p_of <> '' then 'the ' else '' end
                           || limits.options || p_of
               end,
               case when loss.truncated is not null then 'truncate without force' end)
    from queen.queues queue
    cross join queen.served_groups_v1(queue, p_group) as served
    cross join queen.log_group_v1(served.serving_id, p_group) as member
    join queen.group_losses loss on loss.queue_id = member.queue_id and loss.group_id = member.id
    join (
        values (false, 'An age limit', 'retentionSeconds or maxWaitTimeSeconds'),
               (true, 'An age or size limit',
                'retentionBytes, retentionSeconds or maxWaitTimeSeconds')
    ) as limits (has_size_limit, subject, options)
        on limits.has_size_limit = (queue.retention_bytes > 0 is true)
    where queue.id = p_queue_id;
$$;

-- group_losses_json_v1: the members that a group's figures gain once messages have expired unread.
--
-- Returns:    NULL until then
-- Tables:     group_losses, log_groups (read)
-- Locks:      none
create or replace function queen.group_losses_json_v1(p_queue_id uuid, p_group text)
returns json
language plpgsql stable
as $$
begin
    return (
        select json_build_object(
            'expiredUnread', loss.messages,
            'lastExpiredAt', queen.time_text_v1(loss.lost_at)::json)
        from queen.group_losses loss
        where loss.queue_id = p_queue_id
          and loss.messages > 0
          and loss.group_id = (select queen.log_group_id_v1(p_queue_id, p_group))
    );
end
$$;

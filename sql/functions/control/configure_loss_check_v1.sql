-- configure_loss_check_v1: refuses a change of options that would delete unread messages at once.
-- It is for a caller who is no admin.
--
-- Parameters: p_changed  the names of the options that have a new value
-- Raises:     SQLSTATE 22L01
-- Tables:     those of queue_change_loss_v1 (read)
-- Locks:      none
create or replace function queen.configure_loss_check_v1(
    p_old queen.queues, p_new queen.queues, p_changed text[]
)
returns void
language plpgsql stable
as $$
declare
    c_deleting constant text[] := queen.options_deleting_v1();
    v_loss record;
begin
    if not p_changed && c_deleting then
        return;
    end if;
    v_loss := queen.queue_change_loss_v1(p_old, p_new);
    if v_loss.messages > 0 or not v_loss.is_exact then
        raise exception 'the change of % %, so it needs the admin role',
            (
                select string_agg(changed.option, ', ')
                from unnest(p_changed) as changed (option)
                where changed.option = any (c_deleting)
            ),
            format(
                case
                    when not v_loss.is_exact
                        then 'may delete unread messages of "%2$s", which is too large to check'
                    when v_loss.messages = 1 then 'would delete 1 unread message of "%2$s"'
                    else 'would delete %s unread messages of "%s"'
                end,
                v_loss.messages, left(queen.name_plain_v1(p_new.name), 64))
            using errcode = '22L01';
    end if;
end
$$;

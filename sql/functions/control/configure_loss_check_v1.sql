-- configure_loss_check_v1: refuses a change of options that would delete unread messages at once.
-- It is for a caller who is no admin.
--
-- Parameters: p_changed  the names of the options that have a new value
-- Raises:     SQLSTATE 22L01
-- Tables:     those of configure_affected_v1 and queue_change_loss_v1 (read)
-- Locks:      none
create or replace function queen.configure_loss_check_v1(
    p_old queen.queues, p_new queen.queues, p_changed text[]
)
returns void
language plpgsql stable
as $$
declare
    c_deleting constant text[] := queen.options_deleting_v1();
    v_refused record;
begin
    if not p_changed && (c_deleting || text 'from') then
        return;
    end if;
    select (change.before).name, loss.*,
           case
               when change.is_source then 'from'
               else (
                   select string_agg(changed.option, ', ')
                   from unnest(p_changed) as changed (option)
                   where changed.option = any (c_deleting)
               )
           end as options
    into v_refused
    from queen.configure_affected_v1(p_old, p_new) as change
    cross join lateral queen.queue_change_loss_v1(change.before, change.after) as loss
    where loss.messages > 0 or not loss.is_exact
    limit 1;
    if found then
        raise exception 'the change of % %, so it needs the admin role', v_refused.options,
            format(
                case
                    when not v_refused.is_exact
                        then 'may delete unread messages of "%2$s", which is too large to check'
                    when v_refused.messages = 1 then 'would delete 1 unread message of "%2$s"'
                    else 'would delete %s unread messages of "%s"'
                end,
                v_refused.messages, left(queen.name_plain_v1(v_refused.name), 64))
            using errcode = '22L01';
    end if;
end
$$;

-- group_options_store_v1: the one writer of group_options, which keeps has_group_options exact.
--
-- Parameters: p_overrides  all that the group shall have; {} deletes its row
-- Raises:     SQLSTATE 22023 if too many groups of the queue have options
-- Tables:     group_options (insert, update, delete), queues (update)
-- Locks:      the caller holds the queues row
create or replace function queen.group_options_store_v1(
    p_queue_id uuid, p_group text, p_overrides jsonb
)
returns void
language plpgsql
as $$
declare
    c_most constant int := 200; -- the queue's answer and its export list them all
begin
    if p_overrides = '{}' then
        delete from queen.group_options as own
        where own.queue_id = p_queue_id and own.consumer_group = p_group;
        update queen.queues
        set has_group_options = null
        where queues.id = p_queue_id
          and queues.has_group_options
          and not exists (select from queen.group_options as own where own.queue_id = p_queue_id);
        return;
    end if;
    if c_most <= (
        select count(*)
        from queen.group_options as own
        where own.queue_id = p_queue_id and own.consumer_group <> p_group
    ) then
        raise exception '% groups of the queue have options of their own, which is the limit; '
            'delete a group that is no longer used, or set the options on the queue', c_most
            using errcode = '22023';
    end if;
    update queen.queues
    set has_group_options = true
    where queues.id = p_queue_id and queues.has_group_options is not true;
    insert into queen.group_options (queue_id, consumer_group, overrides)
    values (p_queue_id, p_group, p_overrides)
    on conflict (queue_id, consumer_group)
    do update set overrides = excluded.overrides;
end
$$;

-- log_group_is_registered_v1: whether a group is registered on any queue that a pop addresses.
-- A group that only a seek has subscribed is not, because its first pop still chooses a start.
--
-- Parameters: p_queue              the stored name; '' for a discovery pop
--             p_namespace, p_task  of a discovery pop; '' = any
-- Tables:     queues, consumer_groups_metadata (read)
-- Locks:      none
create or replace function queen.log_group_is_registered_v1(
    p_group text, p_queue text, p_namespace text, p_task text
)
returns boolean
language plpgsql stable
as $$
begin
    if p_queue <> '' then
        return exists (
            select
            from queen.consumer_groups_metadata m
            where m.consumer_group = p_group
              and m.sought_from is null
              and m.queue_id = (select q.id from queen.queues q where q.name = p_queue)
        );
    end if;
    return exists (
        select
        from queen.queues q
        join queen.consumer_groups_metadata m
            on m.queue_id = q.id and m.consumer_group = p_group and m.sought_from is null
        where (p_namespace = '' or q.namespace = p_namespace)
          and (p_task = '' or q.task = p_task)
          and queen.scope_has_v1(q.name)
    );
end
$$;

-- group_options_changed_v1: the trigger that copies a group's options into the row of its queue.
--
-- Algorithm:  every claim reads that row anyway, and its triggers wake the polls of all hosts. Only
--             for rate_limit is null a value.
-- Tables:     queues (update)
-- Locks:      the queues row FOR NO KEY UPDATE, for which no push or claim waits. Lock it before
--             the row of group_options.
create or replace function queen.group_options_changed_v1()
returns trigger
language plpgsql
as $$
declare
    c_group constant text := coalesce(new.consumer_group, old.consumer_group);
    c_entry constant jsonb := (
        select jsonb_build_object(c_group, jsonb_object_agg(own.key, own.value))
        from jsonb_each(new.overrides) as own
        where own.value <> 'null' or own.key = 'rate_limit'
        having count(*) > 0
    );
begin
    update queen.queues
    set (group_overrides, has_group_options) = (
        select nullif(copy.groups, '{}'), nullif(copy.groups <> '{}', false)
        from (
            select (coalesce(queues.group_overrides, '{}') - c_group) || coalesce(c_entry, '{}')
        ) as copy (groups)
    )
    where queues.id = coalesce(new.queue_id, old.queue_id);
    return null;
end
$$;

create or replace trigger group_options_changed
after insert or update of overrides or delete on queen.group_options
for each row execute function queen.group_options_changed_v1();

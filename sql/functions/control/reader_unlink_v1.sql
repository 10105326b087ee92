-- reader_unlink_v1: ends a queue's intake from one source, and deletes its group there.
--
-- Algorithm:  the caller's token need not cover the source, so its queues claim is set aside.
-- Tables:     queue_sources (delete), those of group_delete_v3
-- Locks, in order: the row of queue_sources, those of group_delete_v3
create or replace function queen.reader_unlink_v1(p_link queen.queue_sources)
returns void
language plpgsql
as $$
declare
    c_scope constant text := coalesce(queen.scope_v1(), '');
    v_source text;
    v_group text;
begin
    delete from queen.queue_sources link where link.group_id = p_link.group_id;
    select source.name, place.consumer_group
    into v_source, v_group
    from queen.log_groups place
    join queen.queues source on source.id = place.queue_id
    where place.id = p_link.group_id;
    if found then
        perform set_config('queen.scope', queen.name_tenant_v1(v_source), true);
        perform queen.group_delete_v3(v_group, v_source, p_metadata => true, p_counts => false);
        perform set_config('queen.scope', c_scope, true);
    end if;
end
$$;

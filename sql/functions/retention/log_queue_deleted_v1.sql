-- log_queue_deleted_v1: the trigger that hands a deleted queue to log_deleted_purge_v1.
--
-- Tables:     log_deleted_queues (insert)
create or replace function queen.log_queue_deleted_v1()
returns trigger
language plpgsql
as $$
begin
    insert into queen.log_deleted_queues (queue_id, name, feed_namespace)
    values (old.id, old.name, case when old.filter_of is null then old.namespace end);
    return null;
end
$$;

create or replace trigger log_queue_deleted after delete on queen.queues for each row
execute function queen.log_queue_deleted_v1();

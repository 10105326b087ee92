-- sqs_queue_deleted_v1: the trigger that deletes the deduplication keys of a deleted queue.
--
-- Tables, Locks: those of sqs_keys_forget_v1
create or replace function queen.sqs_queue_deleted_v1()
returns trigger
language plpgsql
as $$
begin
    perform queen.sqs_keys_forget_v1(old.id);
    return null;
end
$$;

create or replace trigger sqs_queue_deleted after delete on queen.queues for each row
execute function queen.sqs_queue_deleted_v1();

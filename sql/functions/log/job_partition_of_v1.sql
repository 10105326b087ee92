-- job_partition_of_v1: the id of a queue's job partition; NULL = it has none yet.
--
-- Tables:     log_catalog (read)
-- Locks:      none
create or replace function queen.job_partition_of_v1(p_queue_id uuid)
returns uuid
language plpgsql stable
as $$
begin
    return (
        select k.id from queen.log_catalog_named_v1(p_queue_id, queen.job_partition_name_v1()) as k
    );
end
$$;

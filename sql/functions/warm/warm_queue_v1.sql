-- warm_queue_v1: a queue with a random name for warm_session_v1, which rolls it back.
--
-- Parameters: p_jobs  a job queue, or else an ordered one
-- Returns:    its name and its empty partition's name and id, as arrays of one. The group g is
--             registered.
-- Tables:     queues (insert), those of log_group_register_v1 and log_provision_v1
-- Locks:      only on the new rows
create or replace function queen.warm_queue_v1(
    p_jobs boolean, out queues text[], out partitions text[], out ids uuid[]
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_id constant uuid := gen_random_uuid();
begin
    queues := array[c_id::text];
    partitions := array[case when p_jobs then queen.job_partition_name_v1() else 'Default' end];
    insert into queen.queues (id, name, lease_scope)
    values (c_id, queues[1], case when p_jobs then 'message' else 'partition' end);
    perform queen.log_group_register_v1(array[c_id], '{g}', '{all}', '{""}', null);
    perform queen.log_provision_v1(queues, partitions);
    ids := array(select n.id from queen.log_catalog_named_v1(c_id, partitions[1]) as n);
end
$$;

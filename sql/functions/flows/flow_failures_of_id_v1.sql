-- flow_failures_of_id_v1: the message ids of a key's failed jobs that have one queue and transaction id.
--
-- Algorithm:  the range and its order select the index flow_jobs_failed_ids, whatever the statistics say.
--             Dead letters lead to the failures that the step has not noticed yet.
-- Tables:     flow_jobs, queues, log_catalog, log_dlq (read)
-- Locks:      none
create or replace function queen.flow_failures_of_id_v1(p_key text, p_queue text, p_id text)
returns uuid[]
language plpgsql stable
set enable_sort = off
as $$
declare
    c_digest constant text := md5(p_key || p_queue || p_id);
begin
    return array(
        select f.message_id
        from ((select x.message_id, x.key, x.queue from queen.flow_jobs x
               where x.state = 'failed'
                 and md5(x.key || x.queue || coalesce(x.job_id, x.timer_key)) between c_digest and c_digest
               order by md5(x.key || x.queue || coalesce(x.job_id, x.timer_key)) offset 0)
              union all
              select x.message_id, x.key, x.queue
              from queen.queues q, queen.log_catalog_named_v1(q.id, queen.job_partition_name_v1()) as k,
                   queen.dlq_of_address_v1(k.id, convert_to(p_id, 'UTF8')) as d,
                   queen.flow_job_of_letter_v1(d.id) as x
              where q.name = p_queue collate "default" and x.state = 'open' and x.replaced is not true) as f
        where f.key = p_key and f.queue = p_queue);
end
$$;

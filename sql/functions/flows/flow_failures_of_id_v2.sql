-- flow_failures_of_id_v2: a key's failed jobs that have one queue and transaction id.
--
-- Algorithm:  the caller turns off sorts, so the ranges and their order select the indexes
--             flow_jobs_failed_by_id and log_dlq_address. Dead letters lead to the failures that
--             the step has not noticed yet.
-- Tables:     flow_jobs, queues, log_catalog, log_dlq (read)
-- Locks:      none
create or replace function queen.flow_failures_of_id_v2(p_key text, p_queue text, p_id text)
returns table (message_id uuid)
language sql stable
as $$
    select f.message_id
    from (
        select hashtextextended(p_key || p_queue || p_id, 0) as of_job,
               sha256(convert_to(p_id, 'UTF8')) as of_letter
        offset 0
    ) as digest
    cross join lateral (
        (
            select x.message_id, x.key, x.queue
            from queen.flow_jobs x
            where x.state = 'failed'
              and coalesce(x.job_id, x.timer_key) = p_id
              and hashtextextended(x.key || x.queue || coalesce(x.job_id, x.timer_key), 0)
                  between digest.of_job and digest.of_job
            order by hashtextextended(x.key || x.queue || coalesce(x.job_id, x.timer_key), 0)
            offset 0
        )
        union all
        select j.message_id, j.key, j.queue
        from queen.queues q
        cross join lateral queen.log_catalog_named_v1(q.id, queen.job_partition_name_v1()) as k
        cross join lateral (
            select x.id
            from queen.log_dlq x
            where x.partition_id = k.id
              and x.transaction_id = convert_to(p_id, 'UTF8')
              and sha256(x.transaction_id) between digest.of_letter and digest.of_letter
            order by sha256(x.transaction_id)
            offset 0
        ) as d
        cross join lateral queen.flow_job_of_letter_v1(d.id) as j
        where q.name = p_queue collate "default" and j.state = 'open' and j.replaced is not true
    ) as f
    where f.key = p_key and f.queue = p_queue;
$$;

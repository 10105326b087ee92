-- dlq_reasons_v1: dead letters counted by queue and reason, most frequent first.
--
-- Parameters: p_queue .. p_reason  as for dlq_matching_v1
--             p_limit, p_offset    of the reasons
-- Returns:    the answer of GET /api/v1/dlq/reasons, as text
-- Tables:     log_dlq, log_catalog, queues (read)
-- Locks:      none
create or replace function queen.dlq_reasons_v1(p_queue text, p_group text, p_partition text, p_from timestamptz,
                                                p_to timestamptz, p_reason text, p_limit int, p_offset int)
returns text
language plpgsql stable
set enable_seqscan = off
set enable_sort = off
set enable_incremental_sort = off
set plan_cache_mode = force_custom_plan
set jit = off
as $$
begin
    return (
        with reasons as materialized (
            select d.queue_id, d.reason collate "default" as reason, count(*) as letters,
                   min(d.failed_at) as first_at, max(d.failed_at) as last_at
            from queen.dlq_matching_v1(p_queue, p_group, p_partition, p_from, p_to, p_reason) as d
            group by d.queue_id, d.reason
        )
        select json_build_object(
            'total', (select count(*) from reasons),
            'deadLetters', (select coalesce(sum(r.letters), 0) from reasons r),
            'reasons', coalesce(json_agg(json_build_object(
                'queue', queen.name_plain_v1(t.name), 'reason', t.reason, 'count', t.letters,
                'firstFailedAt', queen.time_text_v1(t.first_at)::json,
                'lastFailedAt', queen.time_text_v1(t.last_at)::json) order by t.letters desc, t.name, t.reason), '[]'))::text
        from (select r.*, q.name
              from reasons r
              join queen.queues q on q.id = r.queue_id
              order by r.letters desc, q.name, r.reason
              limit p_limit offset p_offset) as t);
end
$$;

-- dlq_reasons_v1: dead letters counted by queue and reason or cause, most frequent first.
--
-- Parameters: p_queue .. p_reason, p_cause  as for dlq_matching_v1
--             p_limit, p_offset    of the reasons
--             p_by_cause           a row is a cause, with one of its reasons and the number of its
--                 different lines (dlq_line_v1)
-- Returns:    the answer of GET /api/v1/dlq/reasons, as text
-- Algorithm:  equal lines are counted before their cause is computed, which costs more.
-- Tables:     log_dlq, log_catalog, queues (read)
-- Locks:      none
create or replace function queen.dlq_reasons_v1(
    p_queue text,
    p_group text,
    p_partition text,
    p_from timestamptz,
    p_to timestamptz,
    p_reason text,
    p_limit int,
    p_offset int,
    p_cause text,
    p_by_cause boolean
)
returns text
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_custom_plan
set enable_sort = off set enable_incremental_sort = off
as $$
begin
    return (
        with lines as (
            select d.queue_id, d.reason,
                   case when p_by_cause then queen.dlq_line_v1(d.error) end as line,
                   count(*) as letters,
                   min(d.failed_at) as first_at,
                   max(d.failed_at) as last_at
            from queen.dlq_matching_v1(
                p_queue, p_group, p_partition, p_from, p_to, p_reason, null, p_cause) as d
            group by 1, 2, 3
        ), reasons as materialized (
            select l.queue_id,
                   l.reason collate "default" as reason,
                   null as cause,
                   1 as variants,
                   l.letters, l.first_at, l.last_at
            from lines l
            where not p_by_cause
            union all
            select l.queue_id, min(l.reason) collate "default",
                   queen.dlq_cause_v1(l.line) collate "default",
                   count(*), sum(l.letters)::bigint, min(l.first_at), max(l.last_at)
            from lines l
            where p_by_cause
            group by 1, 3
        )
        select json_build_object(
            'total', (select count(*) from reasons),
            'deadLetters', (select coalesce(sum(r.letters), 0) from reasons r),
            'reasons', coalesce(
                json_agg(
                    queen.json_extend_v1(
                        json_build_object(
                            'queue', queen.name_plain_v1(t.name),
                            'reason', t.reason,
                            'count', t.letters,
                            'firstFailedAt', queen.time_text_v1(t.first_at)::json,
                            'lastFailedAt', queen.time_text_v1(t.last_at)::json),
                        case
                            when p_by_cause
                                then json_build_object('cause', t.cause, 'variants', t.variants)
                        end)
                    order by t.letters desc,
                    t.name, t.reason, t.cause),
                '[]'))::text
        from (
            select r.*, q.name
            from reasons r
            join queen.queues q on q.id = r.queue_id
            order by r.letters desc, q.name, r.reason, r.cause
            limit p_limit
            offset p_offset
        ) as t
    );
end
$$;

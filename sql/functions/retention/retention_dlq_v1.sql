-- retention_dlq_v1: one bounded step of deleting old dead letters.
--
-- Parameters: p_max_rows; p_days  how long they are kept
-- Returns:    rows deleted
-- Tables:     those of dlq_delete_v1
-- Locks:      log_dlq rows, never waiting
create or replace function queen.retention_dlq_v1(p_max_rows int, p_days int)
returns bigint
language sql
as $$
    select queen.dlq_delete_v1(
        array(
            select x.id
            from queen.log_dlq x
            where x.failed_at < now() - make_interval(days => p_days)
            order by x.failed_at
            limit p_max_rows
            for update skip locked
        ),
        'expired');
$$;

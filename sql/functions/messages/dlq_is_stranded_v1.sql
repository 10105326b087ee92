-- dlq_is_stranded_v1: whether a dead letter must wait for the return of its group, because its
-- replay would reach only that group. The planner inlines the function.
--
-- Parameters: p_letter     as of dlq_selects_v1
--             p_readers    the groups that read its queue
--             p_for_group  with onlyFailedGroup. A job with a receipt always returns to its group.
-- Tables:     those of dlq_keeps_id_v1
-- Locks:      none
create or replace function queen.dlq_is_stranded_v1(
    p_letter queen.log_dlq, p_readers text[], p_for_group boolean
)
returns boolean
language sql stable
as $$
    select p_letter.consumer_group <> all (p_readers)
        and (p_for_group or queen.dlq_keeps_id_v1(p_letter.id));
$$;

-- log_totals_v1: a row of log_totals, read without its old versions.
--
-- Tables:     log_totals (read)
-- Locks:      none
create or replace function queen.log_totals_v1(p_queue_id uuid, p_group_id bigint)
returns setof queen.log_totals
language sql stable
as $$
    select t.*
    from queen.log_totals t
    where t.queue_id = p_queue_id and t.group_id = p_group_id
    order by t.generation desc
    limit 1;
$$;

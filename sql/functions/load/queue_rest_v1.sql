-- queue_rest_v1: a row of log_totals without the partitions that are active. Always one row.
--
-- Tables:     log_totals, log_catalog, those of log_active_v1 (read)
-- Locks:      none
create or replace function queen.queue_rest_v1(p_queue_id uuid, p_group_id bigint)
returns table (partitions bigint, filled bigint, total bigint, pushed bigint, consumed bigint, dead bigint, settled bigint,
               unread bigint, unread_filled bigint, has_consumed boolean, active_at timestamptz)
language sql stable
as $$
    select coalesce(sum(t.partitions), 0)::bigint, coalesce(sum(t.filled), 0)::bigint, coalesce(sum(t.total), 0)::bigint,
           coalesce(sum(t.pushed), 0)::bigint, coalesce(sum(t.consumed), 0)::bigint, coalesce(sum(t.dead), 0)::bigint,
           coalesce(sum(t.settled), 0)::bigint, coalesce(sum(t.unread), 0)::bigint, coalesce(sum(t.unread_filled), 0)::bigint,
           coalesce(bool_or(t.has_consumed), false), max(t.active_at)
    from (select * from queen.log_totals_v1(p_queue_id, p_group_id)
          union all
          select s.*
          from queen.log_active_v1(p_queue_id) as a, queen.log_catalog_v1(a.id) as k,
               queen.log_share_v1(row(k.*), p_group_id, -1) as s) as t;
$$;

-- log_share_v1: what a counted partition adds to the row of log_totals for p_group_id.
--
-- Parameters: p_sign  1, or -1 to take it away
create or replace function queen.log_share_v1(
    p_counted queen.log_catalog, p_group_id bigint, p_sign int
)
returns setof queen.log_totals
language sql immutable
as $$
    select p_counted.queue_id, p_group_id, 0::bigint, p_sign::bigint, p_sign * f.filled,
           p_sign * p_counted.total, p_sign * p_counted.pushed, p_sign * p_counted.consumed,
           p_sign * p_counted.dead,
           p_sign * greatest(p_counted.total - p_counted.dead, 0),
           p_sign * f.unread * p_counted.total, p_sign * f.unread * f.filled, false,
           null::timestamptz
    from (
        select least(p_counted.total, 1) as filled, (p_counted.group_ids = '{}')::int as unread
    ) as f
    where p_counted.group_ids is not null
      and (p_group_id = 0 or p_group_id = any (p_counted.group_ids));
$$;

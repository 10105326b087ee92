-- timers_prompt_at_v1: the first time within a span at which timers must fire without waiting for
-- others.
--
-- Parameters: p_limit  the timers of a full batch
-- Returns:    when a timer is due that may not wait, or a full batch; NULL = neither happens in the
--             span
-- Algorithm:  only a push with a time in the future may wait, and only until something else sets
--             its timer.
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.timers_prompt_at_v1(
    p_from timestamptz, p_upto timestamptz, p_limit int
)
returns timestamptz
language plpgsql stable
set enable_sort = off set enable_incremental_sort = off
as $$
begin
    return (
        select least(
            min(t.visible_at) filter (where not t.may_wait),
            case when count(*) = p_limit then max(t.visible_at) end)
        from (
            select x.visible_at,
                   x.push_digest is not null
                   and x.deliver_at > x.created_at
                   and x.updated_at = x.created_at as may_wait
            from queen.log_timers x
            where x.visible_at between p_from and p_upto
            order by x.visible_at
            limit p_limit
        ) as t
    );
end
$$;

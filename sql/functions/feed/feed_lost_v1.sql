-- feed_lost_v1: the queues that may have lost messages in a range of positions, if the caller may
-- see them and a filter admits them.
--
-- Returns:    queue           * stands for any queue
--             first_position  of the range, where it may have lost one
-- Tables:     feed_losses (read), those of feed_cuts_new_v1 and feed_cut_span_v1
-- Locks:      none
create or replace function queen.feed_lost_v1(
    p_tenant uuid, p_from bigint, p_upto bigint, p_filter queen.feed_filter
)
returns table (queue text, first_position bigint)
language sql stable
as $$
    select coalesce(nullif(lost.queue, ''), '*'), greatest(p_from, min(lost.first_position))
    from (
        select loss.queue, loss.namespace, loss.first_position, loss.last_ts
        from queen.feed_losses loss
        where loss.tenant = p_tenant and loss.last_position >= p_from
        union all
        select (fresh.cut).queue, (fresh.cut).namespace, span.first_position, span.last_ts
        from queen.feed_cuts_new_v1(p_tenant) as fresh, queen.feed_cut_span_v1(fresh.cut) as span
        where (span.last_position < p_from) is not true
    ) as lost
    where lost.first_position <= p_upto
      and (lost.last_ts < p_filter.since) is not true
      and (lost.queue = ''
           or (queen.scope_has_v1(queen.name_stored_v1(p_tenant::text, lost.queue))
               and (lost.namespace = p_filter.namespace) is not false
               and (lost.queue like any (p_filter.queues)) is not false))
    group by 1
    order by 1;
$$;

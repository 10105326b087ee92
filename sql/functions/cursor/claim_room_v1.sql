-- claim_room_v1: what keeps a group from claiming any partition of a queue, or else how much it may
-- take.
--
-- Parameters: p_usage   its row of group_usage; NULL = it has none
--             p_leases  how many live leases it holds; p_first_end  when the first of them expires
-- Returns:    reason         a state of why_advice_v1; NULL = there is room
--             ends_at        when there may be room without an ack. An hour stands for a pause, as
--                 in claim_hold_v1.
--             limited_until  when the rate allows a message again; NULL unless it is used up
--             places, messages  the partitions and messages that are left; NULL = no limit
-- Algorithm:  the rate's window slides. It is used up until the delivery that filled it, counted
--             from the newest, has left it.
create or replace function queen.claim_room_v1(
    p_queue queen.queues,
    p_group text,
    p_now timestamptz,
    p_usage queen.group_usage,
    p_leases int,
    p_first_end timestamptz
)
returns table (
    reason text, ends_at timestamptz, limited_until timestamptz, places int, messages int
)
language sql stable
as $$
    select coalesce(
               l.pause,
               case
                   when l.places <= 0 then 'max_concurrency'
                   when w.full_until is not null then 'rate_limit'
               end),
           case
               when l.pause is not null then p_now + interval '1 hour'
               else greatest(case when l.places <= 0 then p_first_end end, w.full_until)
           end,
           w.full_until,
           case when l.places < 0 then 0 else l.places end,
           case when w.full_until is null then l.rate - coalesce(w.spent, 0) else 0 end::int
    from (
        select queen.claim_pause_v1(p_queue, p_group) as pause,
               nullif((queen.options_in_force_v1(p_queue, p_group)).max_concurrency, 0) - p_leases
                   as places,
               ((queen.options_in_force_v1(p_queue, p_group)).rate_limit ->> 'messages')::int
                   as rate,
               queen.rate_window_v1(p_queue, p_group) as span
    ) as l
    cross join lateral (
        select max(d.since) as spent,
               max(d.at + l.span) filter (where d.since >= l.rate) as full_until
        from (
            select s.at, sum(s.messages) over (order by s.at desc) as since
            from unnest(p_usage.spent_at, p_usage.spent) as s (at, messages)
            where s.at + l.span > p_now
        ) as d
    ) as w;
$$;

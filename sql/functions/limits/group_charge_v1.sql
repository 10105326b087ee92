-- group_charge_v1: stores a group's usage with a delivery added.
--
-- Parameters: p_leased  the partitions or jobs that it has leased
--             p_messages  how many it has delivered
-- Algorithm:  deliveries in the same sixtieth of the rate's window share an entry, which keeps the
--             row small. It gets the time of the last, so no message leaves the window early.
-- Tables:     group_usage (insert, update)
-- Locks:      the caller holds those of group_usage_lock_v1
create or replace function queen.group_charge_v1(
    p_queue queen.queues, p_usage queen.group_usage, p_leased uuid[], p_messages int
)
returns void
language plpgsql
as $$
declare
    c_entries constant int := 60;
    c_now constant timestamptz := clock_timestamp();
    c_span constant interval := queen.rate_window_v1(p_queue, p_usage.consumer_group);
begin
    if (queen.options_in_force_v1(p_queue, p_usage.consumer_group)).max_concurrency > 0 then
        p_usage.leased := p_usage.leased || p_leased;
    end if;
    if c_span is not null and p_messages > 0 then
        select array_agg(e.at order by e.at), array_agg(e.messages order by e.at)
        into p_usage.spent_at, p_usage.spent
        from (
            select max(s.at) as at, sum(s.messages)::int as messages
            from unnest(p_usage.spent_at || c_now, p_usage.spent || p_messages) as s (at, messages)
            where s.at + c_span > c_now
            group by date_bin(c_span / c_entries, s.at, 'epoch')
        ) as e;
    end if;
    perform queen.group_usage_put_v1(p_usage);
end
$$;

-- feed_reader_check_v1: whether a reader may go on at a position. README.md has the rules.
--
-- Parameters: p_last_position  as feed_look_v1 has returned it
--             p_from           0 and 1, which stand for now and the beginning, always hold
--             p_previous_ts    of the last entry that it has read; NULL = not stated
-- Returns:    is_changed  the feed has lost that entry
--             is_unknown  the feed has not given that position
-- Algorithm:  it is volatile, so that it sees a step of the same statement.
-- Tables:     feed_gaps, feed_losses (read), those of feed_before_v1
-- Locks:      none
create or replace function queen.feed_reader_check_v1(
    p_tenant uuid, p_last_position bigint, p_from bigint, p_previous_ts timestamptz,
    out is_changed boolean, out is_unknown boolean
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_tick constant interval := '1 microsecond';
    v_gap queen.feed_gaps;
begin
    is_changed := false;
    is_unknown := false;
    if p_from <= 1 then
        return;
    end if;
    select *
    into v_gap
    from (
        select *
        from queen.feed_gaps gap
        where gap.tenant = p_tenant and gap.before_position >= p_from
        order by gap.before_position
        limit 1
    ) as following
    where following.after_position < p_from - 1;
    is_unknown := p_from - 1 > p_last_position
        or (v_gap.after_position = 0 and p_from < v_gap.before_position) is true;

    if p_previous_ts is null then
        return;
    elsif p_previous_ts > v_gap.after_ts then
        is_changed := true;
    elsif (queen.feed_before_v1(p_tenant, 1, p_from - 1, p_previous_ts + c_tick)).ts
        is distinct from p_previous_ts
    then
        is_changed := not exists (
            select
            from queen.feed_losses loss
            where loss.tenant = p_tenant and loss.last_ts >= p_previous_ts
        );
    end if;
end
$$;

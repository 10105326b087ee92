-- feed_before_v1: the last entry in a range of positions that is earlier than a time.
--
-- Returns:    NULLs if there is none
-- Algorithm:  a binary search, because times rise with positions. It tries the range's end first.
-- Tables:     feed_entries (read)
-- Locks:      none
create or replace function queen.feed_before_v1(
    p_tenant uuid, p_from bigint, p_upto bigint, p_ts timestamptz,
    out "position" bigint, out ts timestamptz
)
language plpgsql stable
set enable_sort = off
as $$
declare
    v_middle bigint := p_upto;
    v_entry record;
begin
    while p_from <= p_upto loop
        select entry.position, entry.ts
        into v_entry
        from queen.feed_entries entry
        where entry.tenant = p_tenant and entry.position between p_from and v_middle
        order by entry.position desc
        limit 1;
        if v_entry.ts >= p_ts then
            p_upto := v_entry.position - 1;
        else
            position := coalesce(v_entry.position, position);
            ts := coalesce(v_entry.ts, ts);
            p_from := v_middle + 1;
        end if;
        v_middle := p_from + (p_upto - p_from) / 2;
    end loop;
end
$$;

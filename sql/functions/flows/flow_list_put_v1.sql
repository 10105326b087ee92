-- flow_list_put_v1: stores a list's row. Only the widest gaps between its numbers are kept, so that
-- it stays small.
--
-- Parameters: p_list  its written_at is that of the stored row; NULL = there is none
-- Tables:     flow_lists (insert, delete)
-- Locks:      the caller holds the advisory lock
create or replace function queen.flow_list_put_v1(p_list queen.flow_lists)
returns void
language plpgsql
as $$
declare
    c_most_gaps constant int := 63;
begin
    delete from queen.flow_lists l where l.name = p_list.name and l.written_at = p_list.written_at;
    p_list.written_at := clock_timestamp();
    select p_list.numbers + coalesce(range_agg(narrow.gap), '{}')
    into p_list.numbers
    from (
        select gap
        from unnest(multirange(range_merge(p_list.numbers)) - p_list.numbers) as gap
        order by upper(gap) - lower(gap) desc
        offset c_most_gaps
    ) as narrow;
    insert into queen.flow_lists select (p_list).*;
end
$$;

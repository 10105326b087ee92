-- reader_counts_v1: what a reading queue has judged and matched of one source, by its current
-- condition.
--
-- Returns:    generation  of its row of reader_counts; 0 = it has none yet
-- Tables:     reader_counts (read)
-- Locks:      none
create or replace function queen.reader_counts_v1(
    p_link queen.queue_sources, out generation bigint, out judged bigint, out matched bigint
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    v_row queen.reader_counts;
begin
    select *
    into v_row
    from queen.reader_counts counts
    where counts.group_id = p_link.group_id
    order by counts.generation desc
    limit 1;
    generation := coalesce(v_row.generation, 0);
    judged := 0;
    matched := 0;
    if v_row.condition_version = p_link.condition_version then
        judged := v_row.judged;
        matched := v_row.matched;
    end if;
end
$$;

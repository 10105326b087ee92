-- partitions_cursor_v1: reads a cursor of partitions_changed_v1, the hex form of [safe time, last
-- name].
--
-- Returns:    NULLs when the text is not such a cursor
create or replace function queen.partitions_cursor_v1(
    p_cursor text, out safe_time timestamptz, out name text
)
language plpgsql stable strict
as $$
begin
    select (c ->> 0)::timestamptz, c ->> 1
    into safe_time, name
    from cast(convert_from(decode(p_cursor, 'hex'), 'UTF8') as jsonb) as c
    where isfinite((c ->> 0)::timestamptz);
exception when data_exception then
    return;
end
$$;

-- job_key_row_v1: the row of a key, found before the old versions of its earlier generations.
--
-- Parameters: p_below  only in a generation below this one; NULL = in any
-- Returns:    NULL if there is none
-- Tables:     job_keys (read)
-- Locks:      none
create or replace function queen.job_key_row_v1(p_digest bytea, p_below bigint default null)
returns queen.job_keys
language plpgsql stable
set enable_sort = off
as $$
begin
    return (
        select k
        from queen.job_keys k
        where k.digest = p_digest and (k.generation >= p_below) is not true
        order by k.generation desc
        limit 1
    );
end
$$;

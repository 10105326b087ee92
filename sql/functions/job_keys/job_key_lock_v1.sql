-- job_key_lock_v1: like job_key_row_v1, and locks the row.
--
-- Tables:     job_keys (read)
-- Locks:      that row FOR UPDATE
create or replace function queen.job_key_lock_v1(p_digest bytea)
returns queen.job_keys
language plpgsql
set enable_sort = off
as $$
begin
    return (
        select k
        from queen.job_keys k
        where k.digest = p_digest
        order by k.generation desc
        limit 1
        for update
    );
end
$$;

-- queue_change_cutoff_v1: how far a change of a queue's age and size limits would delete at once.
--
-- Parameters: p_old, p_new  the queue before and after the change
-- Returns:    cutoff    the segments from before it go, unless they are spared; NULL = none
--             aged      the same by an age limit that has become stricter, and by nothing else
--             is_exact  as of queue_size_cutoff_v1
-- Algorithm:  only a limit that becomes stricter counts, so most changes read nothing.
-- Tables:     those of queue_size_cutoff_v1 (read)
-- Locks:      none
create or replace function queen.queue_change_cutoff_v1(
    p_old queen.queues,
    p_new queen.queues,
    out cutoff timestamptz,
    out aged timestamptz,
    out is_exact boolean
)
language plpgsql stable
as $$
declare
    c_at_once constant interval := '1 minute';
    c_spares_less constant boolean :=
        coalesce(p_new.retention_keep_last, 0) < coalesce(p_old.retention_keep_last, 0);
    c_age constant interval := queen.job_age_limit_v1(p_new);
    c_too_old constant timestamptz := clock_timestamp() + c_at_once - c_age;
    c_bytes constant bigint := nullif(queen.queue_byte_limit_v1(p_new), 0);
begin
    is_exact := true;
    if (c_age >= queen.job_age_limit_v1(p_old)) is not true then
        aged := c_too_old;
    end if;
    if c_bytes is not null
        and (c_spares_less or queen.queue_byte_limit_v1(p_old) not between 1 and c_bytes)
    then
        select size.cutoff, size.is_exact
        into cutoff, is_exact
        from queen.queue_size_cutoff_v1(p_new) as size;
    end if;
    cutoff := greatest(cutoff, aged, case when c_spares_less then c_too_old end);
end
$$;

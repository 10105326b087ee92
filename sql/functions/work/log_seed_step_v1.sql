-- log_seed_step_v1: the partitions of one step of seeding. A queue with more counts as large.
create or replace function queen.log_seed_step_v1()
returns int
language sql immutable
as $$
    select 500;
$$;

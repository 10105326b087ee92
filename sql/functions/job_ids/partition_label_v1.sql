-- partition_label_v1: the name that clients know a partition by.
create or replace function queen.partition_label_v1(p_name text)
returns text
language sql immutable
as $$
    select case when p_name = queen.job_partition_name_v1() then 'Default' else p_name end;
$$;

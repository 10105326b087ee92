-- job_partition_name_v1: the stored name of a queue's job partition, as in app/log/spread.h.
create or replace function queen.job_partition_name_v1()
returns text
language sql immutable
as $$
    select '__QUEEN_JOBS__'::text;
$$;

-- flows_interval_v1: the usual time from one step to the next, while jobs are open.
create or replace function queen.flows_interval_v1()
returns interval
language sql immutable
as $$
    select interval '100 ms';
$$;

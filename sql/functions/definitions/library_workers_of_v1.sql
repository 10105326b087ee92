-- library_workers_of_v1: those of workers_of_v1 that run one of the job packages.
create or replace function queen.library_workers_of_v1(p_queue_id uuid, p_group text)
returns setof queen.workers
language sql stable
as $$
    select *
    from queen.workers_of_v1(p_queue_id, p_group) as w
    where w.kind in ('node', 'python');
$$;

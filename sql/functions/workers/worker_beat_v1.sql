-- worker_beat_v1: worker_beat_v2 for hosts of 0.8.0.
create or replace function queen.worker_beat_v1(
    p_id text,
    p_kind text,
    p_host text,
    p_state text,
    p_pid int,
    p_concurrency int,
    p_running int,
    p_queues text[],
    p_groups text[],
    p_leases text[]
)
returns void
language sql
as $$
    select queen.worker_beat_v2(
        p_id, p_kind, p_host, p_state, p_pid, p_concurrency, p_running, p_queues, p_groups,
        p_leases,
        p_subject => '');
$$;

-- worker_is_lost_v1: whether a worker with this last heartbeat counts as lost.
create or replace function queen.worker_is_lost_v1(p_seen_at timestamptz)
returns boolean
language sql stable
as $$
    select p_seen_at < statement_timestamp() - interval '45 seconds';
$$;

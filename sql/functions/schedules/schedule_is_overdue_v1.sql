-- schedule_is_overdue_v1: whether the tick at this time is late enough to tell an operator.
create or replace function queen.schedule_is_overdue_v1(p_next_at timestamptz)
returns boolean
language sql stable
as $$
    select p_next_at < now() - interval '5 seconds';
$$;

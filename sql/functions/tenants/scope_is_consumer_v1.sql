-- scope_is_consumer_v1: whether a report is for a caller that only consumes its queue.
create or replace function queen.scope_is_consumer_v1()
returns boolean
language sql stable
as $$
    select coalesce(strpos(queen.scope_v1(), e'\n') > 0, false);
$$;

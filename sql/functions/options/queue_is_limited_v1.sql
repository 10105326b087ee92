-- queue_is_limited_v1: whether maxSize is in effect on a queue with these options.
create or replace function queen.queue_is_limited_v1(p_max_size int, p_enforce text[])
returns boolean
language sql stable
as $$
    select p_max_size > 0 and queen.queue_enforces_v1(p_enforce, 'maxSize');
$$;

-- queue_enforces_v1: whether retryDelay, maxSize or priority is in effect on a queue.
--
-- Parameters: p_enforce  the queue's list; NULL = the host's
create or replace function queen.queue_enforces_v1(p_enforce text[], p_option text)
returns boolean
language sql stable
as $$
    select (p_option = any (coalesce(
                    p_enforce,
                    regexp_split_to_array(queen.host_default_v1('enforce'), e'[,\\s]+')))) is true;
$$;

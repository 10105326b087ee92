-- log_pop_is_untidy_v1: whether a look at a work list has found enough for log_pop_wait_v1 to mend.
--
-- Parameters: how many of its rows were missing, finished and fit to be shelved
--             (log_pop_pending_v2). A few may stay.
create or replace function queen.log_pop_is_untidy_v1(
    p_missing bigint, p_finished bigint, p_held bigint default 0
)
returns boolean
language sql immutable
as $$
    select p_missing > 0 or p_finished >= 200 or p_held >= 32;
$$;

-- cursor_skipped_v1: the offsets that a cursor has passed or set aside without consuming them.
-- Never NULL.
--
-- Parameters: p_early_upto  the messages up to it were pushed before the group's cursors started;
--                 NULL = none was
-- Algorithm:  a cursor records only its last skips, but it counts what it consumed. An early
--             message that is still among the last total_consumed ones was reached by a seek. The
--             count says nothing about a cursor that positions have moved. Only they and claims of
--             rows raise its generation above total_consumed / 32.
create or replace function queen.cursor_skipped_v1(
    p_cursor queen.log_consumers, p_committed bigint, p_early_upto bigint
)
returns int8multirange
language sql immutable
as $$
    select coalesce(p_cursor.set_aside, '{}')
        + int8multirange(int8range(null, p_committed, '(]'))
            * (coalesce(p_cursor.skips, '{}')
               + coalesce(p_cursor.given_up, '{}')
               + case
                   when p_cursor.generation > p_cursor.total_consumed / 32
                       and p_cursor.jobs_floor is null
                       then '{}'
                   when coalesce(p_cursor.total_consumed, 0) = 0 then '{(,)}'
                   when p_early_upto is null then '{}'
                   else int8multirange(
                       int8range(
                           null, least(p_early_upto, p_committed - p_cursor.total_consumed), '(]'))
               end);
$$;

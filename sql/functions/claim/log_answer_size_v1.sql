-- log_answer_size_v1: the bytes that a segment adds to the work and the answer of a pop, roughly.
--
-- Parameters: p_size  of the whole segment (log_segment_size_v1), which the worker unpacks even for
--                 one message
--             p_take  the messages served from it; each gets ids, names and a time in the answer
create or replace function queen.log_answer_size_v1(p_size bigint, p_take bigint)
returns int
language sql immutable parallel safe
as $$
    select (p_size + 256 * p_take)::int;
$$;

-- generation_after_v1: the generation of a partition or cursor after a write (README.md).
--
-- Parameters: p_messages  how many the row has pushed or consumed before this write
--             p_step      how many this write concerns, at least 1
-- Returns:    it rises after about 32 writes of that size. A rise enters every index, so a batch
--             must not cause one each time.
create or replace function queen.generation_after_v1(
    p_generation bigint, p_messages bigint, p_step bigint default 1
)
returns bigint
language sql immutable parallel safe
as $$
    select case
        when p_messages / 32 >= p_generation + p_step then p_messages / 32
        else p_generation
    end;
$$;

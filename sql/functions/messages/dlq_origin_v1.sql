-- dlq_origin_v1: the offset of the original that a message is a copy of, or else its own offset.
-- Ids cannot identify an original, because producers may give two messages the same ones.
--
-- Tables:     dlq_copies (read)
-- Locks:      none
create or replace function queen.dlq_origin_v1(p_partition_id uuid, p_offset bigint)
returns bigint
language sql stable
as $$
    select coalesce(
        (
            select c.origin
            from queen.dlq_copies c
            where c.partition_id = p_partition_id and c."offset" = p_offset
        ),
        p_offset);
$$;

-- ack_unclear_v1: the nacks that may mean several messages, because they give only an id.
--
-- Parameters: p_hashes, p_statuses, p_offsets  aligned: the items, and the lowest open message of
--                 each. An item whose offset is obeyed has its key in place of its hash.
--             p_end    of the last delivery. A delivered message is not confused with later ones.
--             p_reach  how far an id that was not delivered is searched
-- Returns:    the places of those items in the arrays; NULL = there is none
-- Algorithm:  clients list their results in any order, so the nth item says nothing about the nth
--             message.
-- Tables:     those of log_txns_between_v1
-- Locks:      none; the caller's snapshot counts
create or replace function queen.ack_unclear_v1(
    p_partition_id uuid,
    p_hashes bytea[],
    p_statuses text[],
    p_offsets bigint[],
    p_end bigint,
    p_reach bigint
)
returns int[]
language plpgsql stable
as $$
declare
    v_from bigint;
    v_to bigint;
begin
    select min(item.off) + 1, case when max(item.off) > p_end then p_reach else p_end end
    into v_from, v_to
    from unnest(p_statuses, p_offsets) as item (status, off)
    where item.status <> 'completed';
    if (v_from <= v_to) is not true then
        return null;
    end if;
    -- A window instead of a join, which the callers' settings would make a nested loop.
    return (
        select array_agg(nack.ord::int)
        from (
            select mention.ord, mention.off,
                   max(mention.off) filter (where mention.off <= p_end) over id as last_delivered,
                   max(mention.off) over id as last
            from (
                select item.hash, item.off, item.ord
                from unnest(p_hashes, p_statuses, p_offsets)
                    with ordinality as item (hash, status, off, ord)
                where item.status <> 'completed'
                union all
                select message.hash, message.place, null
                from queen.log_txns_between_v1(p_partition_id, v_from, v_to) as message
                where (message.hash in (select unnest(p_hashes))) is true
            ) as mention
            window id as (partition by mention.hash)
        ) as nack
        where nack.ord is not null
          and nack.off < case when nack.off <= p_end then nack.last_delivered else nack.last end
    );
end
$$;

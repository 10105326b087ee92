-- transaction_repeats_check_v1: after a transaction's acks and positions, the postponements that
-- they do not bear out.
--
-- Parameters: p_repeats  rows of push_repeats_settle_v1 from before the acks, as a JSON array
--             p_moves    the transaction has positions
--             the others are fields of timers_part and acks_part
-- Returns:    as "all" of QT001; NULL = none
-- Algorithm:  a delayed original was held by some groups. The transaction that repeats it must have
--             acked for one of them, or set a position, and that group must hold it no longer. This
--             covers the ack of a later message of its batch.
-- Tables:     those of push_postponers_v1
-- Locks:      none
create or replace function queen.transaction_repeats_check_v1(
    p_repeats jsonb,
    p_timer_ids uuid[],
    p_ack_pids uuid[],
    p_ack_groups text[],
    p_members int[],
    p_moves boolean
)
returns jsonb
language plpgsql stable
as $$
begin
    return (
        select jsonb_agg(
            jsonb_build_array(r.segment - 1, r.item, r."offset") order by r.segment, r.item)
        from jsonb_to_recordset(p_repeats) as r (
            segment int, item int, message_id uuid, partition_id uuid, "offset" bigint,
            fired boolean, postponers text[])
        where case
                  when r.fired
                      then not exists (
                          select
                          from (
                              select unnest(r.postponers)
                              except
                              select unnest(
                                  queen.push_postponers_v1(r.partition_id, r."offset", true))
                          ) as g (name)
                          where p_moves
                            or exists (
                                select
                                from unnest(
                                    array_positions(p_ack_pids, r.partition_id)
                                        || array_positions(
                                            p_ack_pids,
                                            case
                                                when queen.job_partition_is_v1(r.partition_id)
                                                    then queen.job_id_v1(r.partition_id, r."offset")
                                            end)
                                        || array(
                                            select unnest(array_positions(p_ack_pids, copies.id))
                                            from queen.filter_partitions_v1(r.partition_id)
                                                as copies
                                        )) as a (place)
                                where p_ack_groups[a.place] = g.name
                                  and p_members[cardinality(p_timer_ids)
                                      + a.place] is not distinct from p_members[array_position(
                                      p_timer_ids, r.message_id)]
                            )
                      )
              end
    );
end
$$;

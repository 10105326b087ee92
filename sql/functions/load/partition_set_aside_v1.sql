-- partition_set_aside_v1: the messages from p_from on that no group awaits, because those that have
-- not passed them have set them aside.
--
-- Parameters: p_group_ids  the groups that count
-- Tables:     log_partitions, those of log_cursors_v1 and set_aside_count_v1 (read)
-- Locks:      none
create or replace function queen.partition_set_aside_v1(
    p_partition_id uuid, p_group_ids bigint[], p_from bigint
)
returns bigint
language plpgsql stable
as $$
begin
    return (
        with cursors as materialized (
            select consumer.group_id, consumer.committed, (consumer.cursor).set_aside
            from queen.log_partition_v1(p_partition_id) as part,
                 queen.log_cursors_v1(row(part.*)) as consumer
            where consumer.group_id = any (p_group_ids)
        )
        select count(distinct place)
        from cursors,
             unnest(cursors.set_aside) as span,
             generate_series(greatest(lower(span), p_from), upper(span) - 1) as place
        where not exists (
            select
            from cursors other
            where other.committed < place
              and queen.set_aside_count_v1(
                  other.set_aside, other.group_id, p_partition_id, place, place) is distinct from 1
        )
    );
end
$$;

-- job_letters_at_v1: a group's dead letters in a range of offsets, inclusive, without the rewound
-- ones.
--
-- Algorithm:  only the index of offsets gives this order.
-- Tables:     log_dlq (read)
-- Locks:      none
create or replace function queen.job_letters_at_v1(
    p_group text, p_partition_id uuid, p_from bigint, p_upto bigint
)
returns table (id uuid, "offset" bigint, failed_at timestamptz)
language plpgsql stable strict
set enable_sort = off
as $$
begin
    return query
    select l.id, l."offset", l.failed_at
    from (
        select d.id, d."offset", d.failed_at, d.consumer_group, d.rewound_for
        from queen.log_dlq d
        where d.partition_id = p_partition_id and d."offset" between p_from and p_upto
        order by d."offset"
        offset 0
    ) as l
    where l.consumer_group = p_group and l.rewound_for is null;
end
$$;

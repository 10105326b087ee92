-- job_letters_rewound_v1: a group's rewound dead letters (README.md) in a range of offsets,
-- inclusive.
--
-- Algorithm:  only the index log_dlq_rewound gives this order. The caller turns off sorts.
-- Tables:     log_dlq (read)
-- Locks:      none
create or replace function queen.job_letters_rewound_v1(
    p_group_id bigint, p_partition_id uuid, p_from bigint, p_upto bigint
)
returns table (id uuid, "offset" bigint)
language sql stable
as $$
    select d.id, d."offset"
    from queen.log_dlq d
    where d.rewound_for between p_group_id and p_group_id
      and d.partition_id = p_partition_id
      and d."offset" between p_from and p_upto
    order by d.rewound_for, d.partition_id, d."offset"
    offset 0;
$$;

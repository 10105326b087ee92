-- job_letters_newest_v1: a group's newest dead letters, without their payloads. The rewound ones
-- count towards the limit.
--
-- Algorithm:  as in dlq_matching_v1, the order selects the index.
-- Tables:     log_dlq (read)
-- Locks:      none
create or replace function queen.job_letters_newest_v1(p_group queen.log_groups, p_limit int)
returns table (
    partition_id uuid,
    "offset" bigint,
    error text,
    failed_at timestamptz,
    txn bytea,
    is_rewound boolean
)
language plpgsql stable
set enable_sort = off set enable_incremental_sort = off
as $$
begin
    return query
    select d.partition_id, d."offset", d.error, d.failed_at, d.transaction_id,
           d.rewound_for is not null
    from queen.log_dlq d
    where d.consumer_group = any (array[p_group.consumer_group]) and d.queue_id = p_group.queue_id
    order by d.consumer_group, d.failed_at desc, d.sort_id
    limit p_limit;
end
$$;

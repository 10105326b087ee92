-- partition_hash_v1: identifies a partition within its queue, without keeping the user's text.
-- The job partition has the hash of Default.
create or replace function queen.partition_hash_v1(p_name text)
returns bigint
language sql immutable
as $$
    select hashtextextended(queen.partition_label_v1(p_name) collate "C", 0);
$$;

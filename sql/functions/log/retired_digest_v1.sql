-- retired_digest_v1: stands for a partition's name in retired_partitions.
--
-- Parameters: p_name  the stored name. The job partition has the digest of Default, because clients
--                 know both by that name and so expect one series of offsets.
create or replace function queen.retired_digest_v1(p_name text)
returns bytea
language sql stable
as $$
    select queen.push_digest_v1(queen.partition_label_v1(p_name), '');
$$;

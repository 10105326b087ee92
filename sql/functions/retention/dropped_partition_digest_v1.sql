-- dropped_partition_digest_v1: finds the rows of dropped_partitions that had a name.
--
-- Parameters: p_queue, p_partition  stored names. The job partition has the digest of Default, and
--                 a hidden queue that of its source.
create or replace function queen.dropped_partition_digest_v1(p_queue text, p_partition text)
returns bytea
language sql stable
as $$
    select queen.push_digest_v1(
        queen.partition_label_v1(p_partition), queen.name_source_v1(p_queue));
$$;

-- retry_source_v1: the partition whose retries a partition holds, or else its own name.
create or replace function queen.retry_source_v1(p_partition text)
returns text
language sql immutable
as $$
    select substr(p_partition, coalesce(length(queen.retry_prefix_v1(queen.retry_reader_v1(p_partition))), 0) + 1);
$$;

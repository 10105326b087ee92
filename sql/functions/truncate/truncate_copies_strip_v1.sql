-- truncate_copies_strip_v1: replaces copies of leased segments by blobs without payloads.
--
-- Parameters: p_bases, p_blobs  aligned. A copy whose new blob is NULL cannot be read, and is
--                 deleted.
-- Algorithm:  nothing else changes the blob of a copy, so it needs no digest.
-- Tables:     log_old_txns (update, delete)
-- Locks:      those rows, ascending
create or replace function queen.truncate_copies_strip_v1(
    p_partition_id uuid, p_bases bigint[], p_blobs bytea[]
)
returns void
language plpgsql
as $$
begin
    with locked as materialized (
        select stored.place, stripped.blob
        from (
            select * from unnest(p_bases, p_blobs) as given (base_offset, blob) order by 1
        ) as stripped
        cross join lateral (
            select copy.ctid as place
            from queen.log_old_txns copy
            where copy.partition_id = p_partition_id
              and copy.base_offset = stripped.base_offset
              and copy.blob is not null
              and copy.ids_only is null
            for update
        ) as stored
    ), unreadable as (
        delete from queen.log_old_txns copy
        using locked
        where copy.ctid = locked.place and locked.blob is null
    )
    update queen.log_old_txns copy
    set blob = locked.blob, ids_only = true
    from locked
    where copy.ctid = locked.place and locked.blob is not null;
end
$$;

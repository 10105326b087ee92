-- ack_fit_v1: which of an ack's offsets are obeyed, because the message there has the item's id.
--
-- Parameters: p_hashes, p_given  aligned: the items, and their offsets; NULL = it gives none
--             p_found   aligned: where each id is known to stand, which saves reading it again
--             p_cursor  the first open offset
--             p_trusted  offsets that are also obeyed if their id is no longer stored
-- Returns:    fitting    p_given, with NULL for each offset that is not obeyed
--             misplaced  whether there is such an offset
--             gap        a result of log_hash_gap_v1. Those purged hashes could make more fit.
-- Tables:     those of log_hashes_v1 and log_hash_gap_v1
-- Locks:      none; the caller's snapshot counts
create or replace function queen.ack_fit_v1(
    p_partition_id uuid,
    p_hashes bytea[],
    p_given bigint[],
    p_found bigint[],
    p_cursor bigint,
    out fitting bigint[],
    out misplaced boolean,
    out gap jsonb,
    p_trusted int8multirange default null
)
language plpgsql stable
as $$
declare
    c_batch constant int := 10000; -- purged hashes are restored this far from the cursor
    v_first_purged bigint;
    v_last_purged bigint;
begin
    with checked as materialized (
        select item.*,
               case
                   when item.given = item.known then item.hash
                   when item.given is not null then (
                           select case
                               when item.given <= hash_row.end_offset
                                   then substr(
                                       hash_row.hashes,
                                       16 * (item.given - hash_row.base_offset)::int + 1, 16)
                           end
                           from queen.log_hashes_v1() hash_row
                           where hash_row.partition_id = p_partition_id
                             and hash_row.base_offset <= item.given
                           order by hash_row.base_offset desc
                           limit 1
                       )
               end as stored,
               item.given between p_cursor - c_batch and p_cursor + c_batch as is_near
        from unnest(p_hashes, p_given, p_found) with ordinality as item (hash, given, known, ord)
    )
    select array_agg(case when fits then given end order by ord),
           bool_or(given is not null and not fits),
           min(given) filter (where stored is null and is_near),
           max(given) filter (where stored is null and is_near)
    into fitting, misplaced, v_first_purged, v_last_purged
    from checked, coalesce(stored = hash, given <@ p_trusted, false) as fits;
    gap := queen.log_hash_gap_v1(p_partition_id, v_first_purged, v_last_purged, p_cursor);
end
$$;

-- push_gaps_v2: the segments whose vouch lacks at most p_tell hashes, of which none is a duplicate.
--
-- Parameters: p_segments, p_tell  as of log_push_multi_v1
--             p_ids       the partition of each segment; NULL = the segment is decided
--             p_windows   the dedup window of each, in seconds
--             p_complete  as from push_lock_v2
--             If the last two are NULL, the caller must check what lies below each vouch.
-- Returns:    the segment, those hashes, and the end of the log that they reach
-- Algorithm:  hosts that share a partition miss a few of each other's rows at every push. This
--             clears all such segments in one statement. A single hash is searched for in the
--             packed bytes of the gap. More go into a hash table, so the cost is the sum of the
--             two lengths and not their product.
-- Tables:     log_partitions, log_txns (read)
create or replace function queen.push_gaps_v2(
    p_segments queen.segments, p_ids uuid[], p_windows int[], p_complete boolean[], p_tell int
)
returns table (ord bigint, told bytea, last_offset bigint, last_created_at timestamptz)
language sql stable
as $$
    select u.ord, g.told, p.last_offset, p.last_created_at
    from unnest(
        p_ids, p_complete, p_windows, p_segments.hashes, p_segments.vouch_upto,
        p_segments.vouch_from, p_segments.partition_ids, p_segments.vouch_upto_at,
        p_segments.vouch_unknown_at)
        with ordinality as u (
            id, complete, secs, hashes, upto, start, vouched_id, upto_at, unknown_at, ord)
    cross join lateral queen.log_partition_v1(u.id) as p
    cross join lateral (
        select string_agg(gap.hashes, ''::bytea) as told
        from (
            select t.hashes
            from queen.log_txns t
            where t.partition_id = u.id and t.base_offset > u.upto
            order by t.base_offset
        ) as gap
        where p.last_offset - u.upto between 1 and p_tell
          and (
              select x.end_offset = u.upto and x.created_at = u.upto_at
              from queen.log_txns x
              where x.partition_id = u.id and x.base_offset <= u.upto
              order by x.base_offset desc
              limit 1
          )
    ) as g
    where (p_complete is null or not u.complete)
      and u.vouched_id = u.id
      and (p_windows is null
           or u.start <= p.txns_start
           or u.unknown_at < clock_timestamp() - make_interval(secs => u.secs))
      and case
              when g.told is null then false
              when length(u.hashes) = 16 then position(u.hashes in g.told) = 0
              else (
                  select every(unseen.hash not in (
                      select substr(u.hashes, generate_series(1, length(u.hashes), 16), 16)))
                  from (select substr(g.told, generate_series(1, length(g.told), 16), 16))
                      as unseen (hash)
              )
          end
$$;

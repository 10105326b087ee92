-- lease_holders_add_v1: records the names for which the tags in lease ids stand.
--
-- Parameters: aligned
-- Algorithm:  a tag that two names share names nobody, so no lease shows another consumer's name.
--             A row that was written in the last minute is neither written nor locked again.
-- Tables:     lease_holders (insert, update)
-- Locks:      the lease_holders rows, by key
create or replace function queen.lease_holders_add_v1(
    p_tenants uuid[], p_tags text[], p_names text[]
)
returns void
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set lock_timeout = '1s'
as $$
begin
    insert into queen.lease_holders as known (tenant, tag, name, seen_at)
    select sent.tenant::text, sent.tag,
           case when min(sent.name) = max(sent.name) then min(sent.name) end, now()
    from unnest(p_tenants, p_tags, p_names) as sent (tenant, tag, name)
    where (
        select stored.name = sent.name
               and stored.seen_at between now() - interval '1 minute' and clock_timestamp()
        from queen.lease_holders as stored
        where stored.tenant = sent.tenant::text and stored.tag = sent.tag collate "C"
    ) is not true
    group by sent.tenant, sent.tag
    order by sent.tenant, sent.tag
    on conflict (tenant, tag)
    do update
    set name = case when known.name = excluded.name then known.name end,
        seen_at = excluded.seen_at;
end
$$;

-- reader_obstacle_v1: records for the reports why a keeper could not copy from a source.
--
-- Parameters: p_obstacle  full, no_key, unreadable or write_failed; p_detail  for people, or NULL
-- Algorithm:  nothing clears the record. While the obstacle lasts, each try renews it, at most once
--             a second.
-- Tables:     queue_sources (update)
-- Locks:      its row
create or replace function queen.reader_obstacle_v1(
    p_group_id bigint, p_obstacle text, p_detail text
)
returns void
language plpgsql
as $$
begin
    update queen.queue_sources link
    set obstacle = p_obstacle, obstacle_detail = p_detail, obstacle_at = now()
    where link.group_id = p_group_id
      and (link.obstacle = p_obstacle
           and link.obstacle_at between now() - interval '1 second' and now()) is not true;
end
$$;

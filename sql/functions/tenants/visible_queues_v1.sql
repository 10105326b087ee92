-- visible_queues_v1: the queues that a report may name. The hidden queue of a filtered group is
-- none of them; served_groups_v1 leads to it.
--
-- Parameters: p_all_tenants  the report is about the whole broker, whoever the caller is
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.visible_queues_v1(p_all_tenants boolean default false)
returns setof queen.queues
language sql stable
as $$
    select queues.*
    from queen.queues
    where queues.filter_of is null
      and (p_all_tenants
           or queen.scope_covers_v1(
               queues.name, (select queen.scope_queues_v1()),
               (select queen.claim_prefixes_v1(queen.scope_queues_v1()))));
$$;

-- kv_namespaces_v1: namespaces that hold keys, and how many (expired ones that are not swept yet count).
--
-- Parameters: p_limit  most namespaces
-- Returns:    namespace, keys; in byte order
-- Algorithm:  the distinct namespaces by jumping along the primary key, then one index range each.
-- Raises:     QS001 kv_disabled
-- Tables:     kv, system_state (read)
-- Locks:      none
create or replace function queen.kv_namespaces_v1(p_limit int)
returns table (namespace text, keys bigint)
language sql stable
as $$
    select queen.kv_require_on_v1();
    with recursive tenant (prefix) as (
        select queen.tenant_prefix_v1(queen.scope_tenant_v1())
    ), names (namespace, n) as ( -- n counts the caller's namespaces before this one
        select (select k.namespace from queen.kv k where k.namespace > t.prefix and not k.deleted
                order by k.namespace limit 1), 0
        from tenant t
        union all
        select (select k.namespace from queen.kv k where k.namespace > names.namespace and not k.deleted
                order by k.namespace limit 1),
               names.n + (strpos(substr(names.namespace, length(t.prefix) + 1), '/') = 0)::int
        from names, tenant t
        where starts_with(names.namespace, t.prefix) and names.n < p_limit
    )
    select substr(names.namespace, length(t.prefix) + 1),
           (select count(*) from queen.kv k where k.namespace = names.namespace and not k.deleted)
    from names, tenant t
    where starts_with(names.namespace, t.prefix) and strpos(substr(names.namespace, length(t.prefix) + 1), '/') = 0
      and names.n < p_limit
    order by names.namespace;
$$;

-- prometheus_queue_v1: the labels of a stored queue name. The default tenant has no tenant label.
-- A hidden queue has the labels of its source and one more.
create or replace function queen.prometheus_queue_v1(p_stored text)
returns text
language sql immutable
as $$
    select queen.prometheus_label_v1('queue', queen.name_plain_v1(p_stored))
        || coalesce(
            ',tenant="' || nullif(queen.name_tenant_v1(p_stored), queen.tenant_default_v1()) || '"',
            '')
        || case when queen.name_is_filter_v1(p_stored) then ',filtered="true"' else '' end;
$$;

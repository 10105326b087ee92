-- label_subscription_key_v1: the key of the caller's subscription of a group to some labels.
--
-- A digest, because a token's queues claim may be too long for an index.
create or replace function queen.label_subscription_key_v1(
    p_namespace text, p_task text, p_group text
)
returns bytea
language sql stable
as $$
    select sha256(
        convert_to(
            array[
                queen.scope_tenant_v1(), queen.scope_queues_v1()::text, p_namespace, p_task,
                p_group]::text,
            'UTF8'));
$$;

-- sqs_is_redrive_target_v1: whether a RedrivePolicy names the queue of this stored name.
--
-- Algorithm:  parsing is slow, so a policy is parsed only if it contains the name or an escape.
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.sqs_is_redrive_target_v1(p_queue text)
returns boolean
language plpgsql stable
as $$
declare
    c_name constant text := queen.name_plain_v1(p_queue);
begin
    return exists (
        select
        from queen.queues q,
             lateral (select q.sqs -> 'attributes' ->> 'RedrivePolicy') as p (policy)
        where q.sqs -> 'attributes' ? 'RedrivePolicy'
          and case
              when strpos(p.policy, c_name) > 0 or p.policy ~ e'[%\\\\]'
                  then queen.name_tenant_v1(q.name) = queen.name_tenant_v1(p_queue)
                  and c_name = (select r.target from queen.sqs_redrive_policy_v1(p.policy) as r)
          end
    );
end
$$;

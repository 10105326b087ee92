-- sqs_target_check_v1: checks that the caller may give a queue this RedrivePolicy. The moves need
-- no access later.
--
-- Returns:    the stored name of the dead-letter queue, which need not exist
-- Raises:     22Q02, 22Q04
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.sqs_target_check_v1(p_queue text, p_policy text)
returns text
language plpgsql stable
as $$
declare
    c_target constant text := (select p.target from queen.sqs_redrive_policy_v1(p_policy) as p);
    c_stored constant text := queen.name_stored_v1(queen.name_tenant_v1(p_queue), c_target);
begin
    if queen.scope_queues_v1() is not null and not queen.scope_claims_v1(c_target) then
        raise exception 'RedrivePolicy: the token''s queues claim does not cover the queue "%"',
            left(c_target, 80)
            using errcode = '22Q04';
    elsif c_target = queen.name_plain_v1(p_queue) then
        raise exception 'RedrivePolicy must name another queue than its own'
            using errcode = '22Q02';
    elsif not queen.sqs_redrive_is_allowed_v1(
            (select q.sqs from queen.queues q where q.name = c_stored), p_queue)
    then
        raise exception 'RedrivePolicy: the RedriveAllowPolicy of "%" excludes this queue; change '
            'it first',
            left(c_target, 80)
            using errcode = '22Q04';
    end if;
    return c_stored;
end
$$;

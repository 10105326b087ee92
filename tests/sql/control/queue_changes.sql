-- Which changes of a queue make its callers wait for the workers, and when that ends.
begin;
\ir ../helpers.psql
select no_plan();

-- Confirms whatever is pending, as a worker does after its wait.
create function pg_temp.waits(p_queue text, p_options jsonb) returns boolean language plpgsql as $$
declare
    v_ids uuid[];
begin
    perform queen.configure_v2(p_queue, jsonb_build_object('options', p_options), false);
    v_ids := queen.queue_changes_pending_v1(array[p_queue]);
    perform queen.queue_changes_confirm_v1(v_ids);
    return v_ids is not null;
end
$$;

select is(pg_temp.waits('q', options::jsonb), waits, format('%s: %s', options, waits)) from (values
    ('{"maxSize": 5}', true), ('{"maxSize": 5}', false), ('{"maxSize": 6}', true), ('{"maxSize": 0}', false),
    ('{"leaseScope": "message"}', true), ('{"spread": 2}', true), ('{"spread": 2}', false), ('{"spread": 0}', true),
    ('{"encryptionEnabled": true}', true), ('{}', false), ('{"encryptionEnabled": false}', true)) as steps (options, waits);

select from queen.configure_v2('abandoned', '{"spread": 2}', false);
select queen.queue_changes_pending_v1('{abandoned}') as first \gset
select from queen.configure_v2('abandoned', '{"spread": 3}', false);
select queen.queue_changes_confirm_v1(:'first');
select isnt(queen.queue_changes_pending_v1('{abandoned}'), null, 'a wait does not confirm a change that was made during it');
select ok(pg_temp.waits('other', '{"spread": 2}'), 'another queue changes');
select is_empty('select * from queen.queue_changes', 'and its wait confirms what was abandoned');

select queen.log_queue_create_v1('{of-job,of-message}', p_partitions => array[queen.job_partition_name_v1(), 'Default']);
select ok(not pg_temp.waits('of-message', '{}'), 'a message creates the queue that workers assume');
select ok(pg_temp.waits('of-job', '{"profile": "jobs"}'), 'a job creates a job queue, which they must learn of');

set local queen.profile = 'jobs';
select queen.log_queue_create_v1('{assumed}', p_partitions => array[queen.job_partition_name_v1()]);
select ok(not pg_temp.waits('assumed', '{}'), 'unless every new queue is one');
select ok(not pg_temp.waits('default', '{"profile": "jobs"}'), 'workers already assume the default profile for a new queue');
select ok(pg_temp.waits('ordered', '{"profile": "none"}'), 'but not another');

select * from finish();
rollback;

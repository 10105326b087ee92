// Commits that become visible long after their writes, as behind a slow synchronous standby.

const KEY = 7800;

/* Makes every commit that has stored messages or timers, or changed a queue, wait while a session holds HOLD_COMMITS_SQL. */
export const gateCommits = (instance) => instance.psql(`
    create function public.gate() returns trigger language plpgsql as 'begin perform pg_advisory_xact_lock_shared(${KEY}); return null; end';
    create constraint trigger gate after insert on queen.log_segments initially deferred for each row execute function public.gate();
    create constraint trigger gate after insert on queen.log_timers initially deferred for each row execute function public.gate();
    create constraint trigger gate after update on queen.queues initially deferred for each row execute function public.gate();
    alter function public.gate() set lock_timeout = 0`);

/* After gateCommits(): the messages of queues with this name, in any tenant, no longer wait. */
export const passGate = (instance, queue) => instance.psql(`
    create or replace function public.gate() returns trigger language plpgsql set lock_timeout = 0 as $$
    begin
        perform pg_advisory_xact_lock_shared(${KEY})
        where not exists (select from queen.log_queue_of_v1((to_jsonb(new) ->> 'partition_id')::uuid) as q where queen.name_plain_v1(q.name) = '${queue}');
        return null;
    end $$`);

/* Makes every commit that has stored a message in a queue of this name take a second. */
export const slowCommits = (instance, queue) => instance.psql(`
    create function public.slow() returns trigger language plpgsql as $$
    begin
        perform pg_sleep(1) from queen.log_queue_of_v1(new.partition_id) as q where q.name = '${queue}';
        return null;
    end $$;
    create constraint trigger slow after insert on queen.log_segments initially deferred for each row execute function public.slow()`);

export const HOLD_COMMITS_SQL = `select pg_advisory_xact_lock(${KEY})`;

export const commitWaits = async (instance) => await instance.psql(`select count(*) from pg_locks where objid = ${KEY} and not granted`) !== '0';

/* Whether a commit has waited for longer than two looks of the keeper overlap. */
export const commitIsLate = async (instance) => await instance.psql(
    `select count(*) from pg_locks where objid = ${KEY} and waitstart < now() - interval '3 s'`) !== '0';

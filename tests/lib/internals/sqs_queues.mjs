// The look-ups and deletions of queues by the SQS endpoint.
import { BODY_BEGIN, patchFunction } from './patches.mjs';
import { literal } from './sql.mjs';

/* Their statements, as countLoad() names them. */
export const SQS_LOOKUP = 'sqs_queue_find_v1';
export const SQS_ATTRIBUTES = 'sqs_queue_describe_v1';
export const SQS_LIST = 'sqs_queues_list_v1';

/* As if a DeleteQueue had died after its first step, which ends in so many seconds. */
export const closeSqsQueue = (server, queue, seconds) =>
    server.psql(`update queen.queues set sqs_closed_until = now() + ${seconds} * interval '1 s' where name = ${literal(queue)}`);

/* A VisibilityTimeout of 0 is stored with a lease of one second, which a slow receive can outlast. This queue keeps the 0 with a lease of an hour. */
export async function lengthenZeroVisibilityLease(server, queue) {
    await patchFunction(server, 'sqs_queue_attributes_v1', /c_seconds\s+=\s+1\b/, (isOne) => `(${isOne} or p_queue.name = ${literal(queue)})`);
    await server.psql(`update queen.queues set lease_time = 3600 where name = ${literal(queue)}`);
}

/* A look-up stops after it has taken its snapshot, until release(). */
export async function holdSqsLookups(server) {
    await server.psql('drop sequence if exists queen.released; create sequence queen.released');
    const restore = await patchFunction(server, SQS_LOOKUP, BODY_BEGIN,
        () => "begin while pg_sequence_last_value('queen.released') is null loop perform pg_sleep(0.05); end loop;");
    return {
        isReached: async () => await server.psql("select count(*) from pg_stat_activity where wait_event = 'PgSleep'") !== '0',
        async release() {
            await server.psql("select nextval('queen.released')");
            await restore();
        },
    };
}

/* As if the queue's oldest messages were an hour old. */
export const ageBacklog = (server, queue) => server.psql(`update queen.log_catalog set oldest_live_at = oldest_live_at - interval '1 hour'
    where queue_id = (select id from queen.queues where name = ${literal(queue)})`);

/* As if 0.7.0 had created the queue. */
export const predateQueue = (server, queue) => server.psql(`update queen.queues set unconfigured = null where name = ${literal(queue)}`);

/* How many hosts CreateQueue knows of. */
export const reportingHosts = async (server) => Number(await server.psql('select count(*) from queen.metrics_last where queue_defaults is not null'));

/* As if the queue had been created that interval ago. */
export const ageQueue = (server, queue, interval) =>
    server.psql(`update queen.queues set created_at = now() - interval ${literal(interval)} where name = ${literal(queue)}`);

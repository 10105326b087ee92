// The passing of time for the workers that define a queue.

/* Moves the times of the queue's definition and of its workers back, in every tenant. */
export function ageDefinitions(instance, queue, seconds) {
    const back = (...columns) => columns.map((name) => `${name} = ${name} - interval '${seconds} s'`);
    const isQueue = (name) => `queen.name_plain_v1(${name}) = '${queue}'`;
    return instance.psql(`
        update queen.workers set ${back('started_at', 'seen_at', 'returned_at', 'stopping_at')}
        where key in (select worker from queen.worker_queues where ${isQueue('queue')});
        update queen.defining_workers set ${back('started_at', 'sent_at')}
        where exists (select from unnest(queues) as name where ${isQueue('name')});
        update queen.queue_definitions set ${back('started_at')}
        where queue_id in (select id from queen.queues where ${isQueue('name')})`);
}

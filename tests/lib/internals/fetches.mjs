// The record of queues that are read by fetch.
import { earlier } from './partitions.mjs';
import { literal } from './sql.mjs';

export const ageFetches = (instance, queue, interval) => instance.psql(`
    update queen.queue_fetches set ${earlier(interval, 'fetched_at')} where queue_id = (select id from queen.queues where name = ${literal(queue)})`);

/* For hold(). */
export const STOP_FETCH_RECORD_READS = 'lock table queen.queue_fetches';
export const STOP_FETCH_RECORD_WRITES = 'lock table queen.queue_fetches in exclusive mode';

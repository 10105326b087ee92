// The statements that add jobs in the application's transaction.
import { toJson } from '../http/json.mjs';
import { execute } from './database.mjs';

/**
 * @import { Transaction } from '../types.mjs'
 * @import { Item } from './items.mjs'
 */

/** The id, the delay and the due time. */
const OPTIONS = '$4::text, $5::float8, $6::timestamptz';
const PUSH = `select queen.push($1::text, $2::text, $3::text, ${OPTIONS})::text`;
const PUSH_UNIQUE = `select queen.push_unique($1::text, $2::text, $3::text, ${OPTIONS})::text`;
const PUSH_FLOW = `select queen.push_flow($1::text, $2::text, $3::text::jsonb, ${OPTIONS})::text`;
const ADD_ALL =
    'select count(queen.add($1::text, job->>0, job->1)) ' +
    'from jsonb_array_elements($2::text::jsonb) as job';

const DEFAULT_PARTITION = null;

/**
 * Adds a job to an existing queue.
 * @param {Transaction} tx
 * @param {Item} item
 */
export async function pushInTransaction(tx, item) {
    const { queue, flow, uniqueKey } = item;
    const payload = toJson(item.payload);
    const idAndTime = [item.transactionId, item.delaySeconds ?? null, item.deliverAt ?? null];
    if (flow) {
        await execute(tx, PUSH_FLOW, [queue, payload, toJson(flow), ...idAndTime]);
    } else if (uniqueKey != null) {
        await execute(tx, PUSH_UNIQUE, [queue, uniqueKey, payload, ...idAndTime]);
    } else {
        await execute(tx, PUSH, [queue, DEFAULT_PARTITION, payload, ...idAndTime]);
    }
}

/**
 * Adds a task's jobs with one statement. The queue need not exist.
 * @param {Transaction} tx
 * @param {string} queue
 * @param {Item[]} items
 */
export async function addAllInTransaction(tx, queue, items) {
    const rows = items.map(({ payload, ...options }) => [
        JSON.stringify(payload),
        { ...options, queue: undefined, jobQueue: true },
    ]);
    await execute(tx, ADD_ALL, [queue, JSON.stringify(rows)]);
}

// Adds jobs in the application's transaction, for the caller's tenant.
// ../../README.md explains the statements.
import { QueenError, requestFailure } from '../errors.mjs';
import { toJson } from '../http/json.mjs';
import { execute } from './database.mjs';

/**
 * @import { Broker } from '../http/broker.mjs'
 * @import { Transaction } from '../types.mjs'
 * @import { Callers } from './callers.mjs'
 * @import { Item } from './items.mjs'
 */

/**
 * A call of one of Queen's SQL functions.
 * @typedef {object} Add
 * @property {string} name The function for the default tenant.
 * @property {string} parameters With `?` for each value, as in `rows`.
 * @property {string} [rows] A `from` clause. The function is called for each of its rows.
 * @property {unknown[]} values
 */

const DEFAULT_TENANT = '00000000-0000-0000-0000-000000000001';
const DEFAULT_PARTITION = null;

/** The id, the delay and the due time. */
const OPTIONS = '?::text, ?::float8, ?::timestamptz';

/** The caller's transaction stays open meanwhile. */
const TENANT_LOOKUP = { seconds: 5 };

const MAY_HAVE_TENANTS = "pg_relation_size(to_regclass('queen.tenancy')) is distinct from 0";
const REFUSE_TENANTS = `do $$ begin if ${MAY_HAVE_TENANTS} then
    raise 'Queen has tenants, so the query method of tx must return the rows'; end if; end $$`;

/**
 * Adds a job to an existing queue.
 * @param {Callers} callers
 * @param {Transaction} tx
 * @param {Item} item
 */
export function pushInTransaction(callers, tx, item) {
    return addForCaller(callers, tx, pushOf(item));
}

/**
 * Adds a task's jobs together. The queue need not exist.
 * @param {Callers} callers
 * @param {Transaction} tx
 * @param {string} queue
 * @param {Item[]} items
 */
export function addAllInTransaction(callers, tx, queue, items) {
    const jobs = items.map(({ payload, ...options }) => [
        JSON.stringify(payload),
        { ...options, queue: undefined, jobQueue: true },
    ]);
    return addForCaller(callers, tx, {
        name: 'queen.add',
        parameters: '?::text, job->>0, job->1',
        rows: 'from jsonb_array_elements(?::text::jsonb) as job',
        values: [queue, JSON.stringify(jobs)],
    });
}

/**
 * @param {Item} item
 * @returns {Add}
 */
function pushOf(item) {
    const { queue, flow, uniqueKey } = item;
    const payload = toJson(item.payload);
    const idAndTime = [item.transactionId, item.delaySeconds ?? null, item.deliverAt ?? null];
    if (flow) {
        const parameters = `?::text, ?::text, ?::text::jsonb, ${OPTIONS}`;
        const values = [queue, payload, toJson(flow), ...idAndTime];
        return { name: 'queen.push_flow', parameters, values };
    }
    return {
        name: uniqueKey == null ? 'queen.push' : 'queen.push_unique',
        parameters: `?::text, ?::text, ?::text, ${OPTIONS}`,
        values: [queue, uniqueKey ?? DEFAULT_PARTITION, payload, ...idAndTime],
    };
}

/**
 * @param {Callers} callers
 * @param {Transaction} tx
 * @param {Add} add
 */
async function addForCaller(callers, tx, add) {
    const outcome = await run(tx, unlessTenantsQueryOf(add), add.values);
    if (outcome === 'added') return;
    const isReadable = outcome === 'granted' || outcome === 'ungranted';
    if (!isReadable) {
        await run(tx, REFUSE_TENANTS, []);
        return;
    }

    const tenant = (await tenantOf((await callers.current()).broker)) ?? DEFAULT_TENANT;
    if (tenant === DEFAULT_TENANT) {
        await run(tx, queryOf(add), add.values);
        return;
    }
    const name = `${add.name}_as`;
    if (outcome === 'ungranted') {
        throw new Error(
            `the database role may not add jobs for the tenant ${tenant}; ` +
                `run: grant execute on function ${name} to ROLE`,
        );
    }
    const parameters = `?::text::uuid, ${add.parameters}`;
    await run(tx, queryOf({ ...add, name, parameters }), [tenant, ...add.values]);
}

/** @param {Add} add */
function queryOf({ name, parameters, rows = '' }) {
    return `select count(${name}(${parameters})) ${rows}`;
}

/**
 * With tenants, the query adds nothing, and tells whether the role may add for any tenant.
 * @param {Add} add
 */
function unlessTenantsQueryOf(add) {
    return `select case
        when ${MAY_HAVE_TENANTS} then case
            when has_function_privilege('${add.name}_as'::regproc, 'execute') then 'granted'
            else 'ungranted' end
        when (${queryOf(add)}) > 0 then 'added' end as outcome`;
}

/**
 * @param {Transaction} tx
 * @param {string} query Has `?` for each value.
 * @param {unknown[]} values
 */
function run(tx, query, values) {
    let count = 0;
    const numbered = query.replaceAll('?', () => `$${++count}`);
    return execute(tx, numbered, values);
}

/**
 * The answer is never kept, because a wrapper or a proxy may choose another tenant for each call.
 * @param {Broker} broker
 * @returns {Promise<string | null>} Null if the host has no tenants.
 */
async function tenantOf(broker) {
    try {
        const caller = await broker.request('GET', 'whoami', undefined, TENANT_LOOKUP);
        if (caller?.tenant === undefined) throw new Error('the answer names no tenant');
        return caller.tenant;
    } catch (error) {
        if (error instanceof QueenError) throw error;
        throw new Error(
            'Queen has tenants, so an add in a transaction must ask the broker for its tenant: ' +
                requestFailure(error),
            { cause: error },
        );
    }
}

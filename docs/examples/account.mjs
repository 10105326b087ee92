// An account whose balance is the sum of its events, over plain HTTP, for Node 26 or later. See ../recipes/snapshots.md.
//
//   node account.mjs show ACCOUNT          prints the balance
//   node account.mjs book ACCOUNT CENTS    appends a deposit, or a withdrawal if CENTS is negative
//   node account.mjs snapshot ACCOUNT      saves the balance, and deletes the events that it covers
//
// QUEEN_URL is the broker's address, and QUEEN_TOKEN an optional bearer token.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';

/**
 * The balance after all events before nextOffset, the last of which has the time previousTs. A snapshot is a stored State.
 * @typedef {{balance: number, nextOffset: number, partitionId: string | null, previousTs: string | null}} State
 */

const { QUEEN_URL = 'http://127.0.0.1:6632', QUEEN_TOKEN } = process.env;
const QUEUE = 'ledger';
const SNAPSHOTS = 'ledger-snapshots'; // a namespace of the key/value store
const PAGE_SIZE = 500;
const REQUEST_ATTEMPTS = 5;
const CONFLICT_ATTEMPTS = 20;
/** @type {State} */
const NEW_ACCOUNT = { balance: 0, nextOffset: 0, partitionId: null, previousTs: null };

/**
 * Repeats the request after 429, 5xx or a lost connection, which is safe for each call of this program.
 * @param {string} path
 * @param {object} body
 * @returns {Promise<{conflict: boolean, answer: any}>} conflict: the status was 409
 */
async function post(path, body) {
    for (let attempt = 1; ; attempt++) {
        const { status, text, retryAfter } = await fetch(`${QUEEN_URL}/api/v1/${path}`, {
            method: 'POST',
            headers: { 'Content-Type': 'application/json', ...(QUEEN_TOKEN && { Authorization: `Bearer ${QUEEN_TOKEN}` }) },
            body: JSON.stringify(body),
            signal: AbortSignal.timeout(60000),
        })
            .then(async (reply) => ({ status: reply.status, text: await reply.text(), retryAfter: reply.headers.get('Retry-After') }))
            .catch((error) => ({ status: 0, text: String(error.cause ?? error), retryAfter: null }));
        if ([200, 201, 409].includes(status)) return { conflict: status === 409, answer: JSON.parse(text) };
        const isTemporary = status === 0 || status === 429 || status >= 500;
        if (!isTemporary || attempt === REQUEST_ATTEMPTS) throw new Error(`${path}: ${status} ${text}`);
        await sleep(1000 * (Number(retryAfter) || 2 ** attempt / 8));
    }
}

/**
 * Applies the events after a state, page by page.
 * @param {string} account
 * @param {State} state
 * @returns {Promise<State | null>} null if some of those events are deleted, or a restore has lost some of the state's
 */
async function catchUp(account, state) {
    for (;;) {
        const { nextOffset: offset, partitionId, previousTs } = state;
        const entry = { queue: QUEUE, partition: account, offset, partitionId, previousTs, limit: PAGE_SIZE };
        const [page] = (await post('fetch', { entries: [entry] })).answer.entries;
        if (page.error === 'UNKNOWN_TOPIC_OR_PARTITION') return NEW_ACCOUNT; // the first push creates the queue
        if (page.error === 'OFFSET_OUT_OF_RANGE' || page.error === 'HISTORY_CHANGED') return null;
        if (page.error === 'PARTITION_REPLACED') {
            state = NEW_ACCOUNT; // the account was erased, and its offsets start again
            continue;
        }
        if (page.error) throw new Error(`fetch: ${page.error}`);

        let { balance } = state;
        for (const { payload } of page.records) balance += payload.cents;
        state = { balance, nextOffset: page.nextOffset, partitionId: page.partitionId, previousTs: page.records.at(-1)?.ts ?? previousTs };
        if (!page.hasMore) return state;
    }
}

/**
 * Reads the snapshot and the events after it. If another writer truncates meanwhile, it has saved a newer snapshot to start from.
 * @param {string} account
 * @returns {Promise<{state: State, version: number}>} version: of the snapshot, or 0 without one
 */
async function load(account) {
    for (let attempt = 0; attempt < CONFLICT_ATTEMPTS; attempt++) {
        const [snapshot] = (await post('kv', [{ op: 'get', ns: SNAPSHOTS, key: account }])).answer.results;
        const state = await catchUp(account, snapshot.found ? snapshot.value : NEW_ACCOUNT);
        if (state) return { state, version: snapshot.found ? snapshot.version : 0 };
    }
    throw new Error('events are missing, and no snapshot covers them');
}

/**
 * Appends an event only to the history that it was decided on. After a conflict, it loads and decides again.
 * @param {string} account
 * @param {number} cents
 * @returns {Promise<number>} the new balance
 */
async function book(account, cents) {
    const transactionId = randomUUID(); // makes the repeat of a stored push a duplicate
    for (let attempt = 0; attempt < CONFLICT_ATTEMPTS; attempt++) {
        const { state } = await load(account);
        if (state.balance + cents < 0) throw new Error(`the balance is only ${state.balance}`);

        const condition = { expectedOffset: state.nextOffset, partitionId: state.partitionId, previousTs: state.previousTs };
        const { conflict, answer } = await post('push', { items: [{ queue: QUEUE, partition: account, transactionId, payload: { cents }, ...condition }] });
        if (!conflict) {
            if (!['queued', 'duplicate'].includes(answer[0].status)) throw new Error(`push: ${JSON.stringify(answer)}`);
            return state.balance + cents;
        }
        await sleep(Math.random() * 20 * (attempt + 1)); // so that rivals do not meet again
    }
    throw new Error('other writers keep changing the account');
}

/**
 * Saves a snapshot, and only then deletes the events that it covers.
 * @param {string} account
 * @returns {Promise<string>} what was done
 */
async function saveSnapshot(account) {
    for (let attempt = 0; attempt < CONFLICT_ATTEMPTS; attempt++) {
        const { state, version } = await load(account);
        if (state.nextOffset === 0) return 'no events';

        // Without expect, a slow writer could replace a newer snapshot whose events are gone.
        const put = { op: 'put', ns: SNAPSHOTS, key: account, value: state, forever: true, expect: version };
        if (!(await post('kv', [put])).answer.results[0].applied) continue;

        const { conflict, answer } = await post(`queues/${QUEUE}/truncate`, { partition: account, beforeOffset: state.nextOffset, partitionId: state.partitionId });
        return `snapshot at offset ${state.nextOffset}, ${conflict ? `not truncated: ${answer.error}` : 'truncated'}`;
    }
    throw new Error('other writers keep changing the snapshot');
}

/** @param {string[]} args */
async function main([command, account, cents = '']) {
    if (command === 'show' && account) return `balance ${(await load(account)).state.balance}`;
    if (command === 'book' && account && /^-?\d{1,15}$/.test(cents)) return `balance ${await book(account, Number(cents))}`;
    if (command === 'snapshot' && account) return saveSnapshot(account);
    throw new Error('usage: account.mjs show ACCOUNT | book ACCOUNT CENTS | snapshot ACCOUNT');
}

main(process.argv.slice(2)).then(console.log, (error) => {
    console.error(error.message);
    process.exitCode = 1;
});

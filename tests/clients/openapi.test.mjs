// Schemathesis sends valid and invalid requests, generated from docs/openapi.yaml, and checks the answers against it.
// QUEEN_OPENAPI_SEED and QUEEN_OPENAPI_EXAMPLES (random requests for each operation) vary the run.
// A run with more examples than usual also fills the long arrays to their limits.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import YAML from 'yaml';
import { checkout, run } from '../lib/instance.mjs';
import { addSeriesPoints } from '../lib/internals/series.mjs';
import { useQueen } from '../lib/queen.mjs';
import { ack, caller, populate } from '../lib/tenant_routes.mjs';
import { pythonWith } from './venv.mjs';

const SEED = Number(process.env.QUEEN_OPENAPI_SEED ?? 1);
const USUAL_EXAMPLES = 10;
const EXAMPLES = Number(process.env.QUEEN_OPENAPI_EXAMPLES ?? USUAL_EXAMPLES);
const DESCRIPTION = path.join(checkout, 'docs/openapi.yaml');
const CONFIGURATION = path.join(checkout, 'tests/clients/openapi.toml');
const operations = Object.values(YAML.parse(fs.readFileSync(DESCRIPTION, 'utf8')).paths)
    .flatMap((methods) => Object.entries(methods).map(([method, operation]) => ({ method, ...operation })));

// negative_data_rejection is left out, because the broker serves harmless invalid input with a warning.
const CHECKS = ['not_a_server_error', 'status_code_conformance', 'content_type_conformance', 'response_headers_conformance',
    'response_schema_conformance', 'positive_data_acceptance', 'common_headers'];

/* Refusals of valid requests under rules that a schema cannot state. */
const BEYOND_SCHEMA = [
    // The grammar of times, and the content of a timer's payload
    'does not parse as a time', 'is ambiguous', 'timers_payload_not_json', 'the payload is not zstd',
    // A time's distance from now
    'deliverAt: the limit is', 'delaySeconds must be a number up to',
    // The grammar of cron and of a header to search for, the names of zones, and values that only an earlier answer can supply
    '"cron', '"timezone', 'its name is empty', 'cursor is damaged', 'after is not the nextAfter', 'after must be the nextAfter',
    // A reader's place in the feed
    'which the feed has not given', 'previousTs needs a position', 'HISTORY_CHANGED',
    // The names and sizes of headers
    'nothing was changed: header ',
    // NUL at any depth of an unknown queue option
    'unsupported Unicode escape sequence',
    // The bytes of all query parameters together, and of a short name, whose maxLength counts characters
    'uri_too_long', 'must have 1 to 64 bytes',
    // The offset of a seek
    'the end of the partition', 'offset needs a partition',
    // The name and the options of the queue
    'no white space at its start',
    'schedule .*: queue is empty', 'flow needs a job queue', 'expectedOffset needs a partition', 'needs an expectedOffset', 'previousTs has no record', 'previousTs belongs in', 'partitionId and expectedPartitionId differ', 'the queue has the option spread',
    // The grammar of conditions, the other queues that a reader names, and the options that need from
    'bad_where', 'bad body: where', 'bad_source', 'source_not_found', 'route_loop', 'needs from', 'does not belong in a definition', 'from needs a queue with a name',
    // Definitions share the schema of a queue file, and only a framed pop can supply a partition's number
    'groups belong in POST', 'each of partition_ids must be a partitionId',
    // One query parameter depends on another
    'more than ten years apart', 'points between from and to', 'namespace or task is required', 'header or text is required',
    'conflation requires', 'onlyFailedGroup', 'timers_count_page_parameters', 'timers_count_prefix_required',
    'for the action', 'cutoff cannot be used', 'give either delaySeconds', 'group_required', 'toOffset needs queue and partition',
    // A field that cannot apply beside another
    'does not apply to this', 'cannot be combined', 'needs the stat', 'batchRetries needs', 'timeout needs wait', 'applies only to',
    'txn differs', 'not both', 'applies to all acks', 'is not read; send group', 'previousTs needs an offset', 'that (its )?partitionId names',
    'give either cancelledId', 'where needs', 'need where', 'expect (needs an options object|has the unknown option)', 'queue would narrow', 'shard.index must be',
    // A queue file shares the schemas of configure and of a schedule, but refuses what those only warn about
    'options: [A-Za-z]+ must be from', 'does not belong in a file', 'correct or remove it', '": cron: ', '": timezone: ',
    // A cursor of an earlier answer
    'after must be the nextAfter',
    // Rules over all operations of a call
    'kv_duplicate_key_in_call', 'kv_too_many_keys', 'kv keys in one transaction', 'locks_duplicate_in_call', 'locks_too_many_keys',
    'appears more than once in one call', 'an earlier entry has the same queue', 'may write to only 1 queue',
];

const SWITCHES = {
    '/api/v1/system/maintenance': { enabled: false },
    '/api/v1/system/maintenance/pop': { enabled: false },
    '/api/v1/system/kv-timers': { kv: true, timersSchedule: true, timersFire: true },
    '/api/v1/system/suspensions': { tenant: '7c9e6679-7425-40de-944b-e07fc1f90ae7', suspended: true },
};

const TIMES = ['2020-01-01T00:00:00Z', 'now', 'epoch', '0001-01-01T00:00:00+14:00', '9999-12-31T23:59:59.999999-12:00', '1772359200000'];
const PAYLOAD = Buffer.from('{"a":1}').toString('base64');

/* The values that exist for a populated caller, by the name of the field or parameter. */
function stored(w, operation) {
    const transactionId = { deadLetterMessage: ['next'], deleteDeadLetter: ['dead'], retryMessage: ['dead'], cancelJob: [w.mark], moveJob: [w.mark] }[operation.operationId];
    // Each new group receives the messages again.
    const groups = operation.operationId.startsWith('pop') ? Array.from({ length: 200 }, (_, i) => `g${i}`) : ['g'];
    return Object.fromEntries([
        ['queue source_queue', [w.queue]], ['partition', [w.mark]], ['group consumerGroup consumer_group', groups],
        ['namespace', [operation.operationId === 'listKeys' ? 'ns' : 'shop']], ['task', ['orders']],
        ['partitionId partition_id partition_ids', [w.partitionId]], ['transactionId', transactionId ?? ['dead', 'held', 'next']],
        ['leaseId requiredLeases', [w.leaseId]], ['id', [w.letterId]], ['query_id', [w.queryId]],
        ['ns', ['ns']], ['key keys timerKey', [{ Timers: 't', Schedules: 's' }[operation.tags[0]] ?? 'k']],
        ['name', [operation.tags.includes('Traces') ? 'flow' : 'lock']],
        ['from', operation.operationId === 'readFeed' ? ['earliest', 'now', '1'] : TIMES], ['to since timestamp deliverAt subscriptionFrom subscriptionTimestamp', TIMES], ['payload', [PAYLOAD]],
        ['cron', ['0 0 29 2 *', '30 2 1 1 *']], ['timezone', ['UTC', 'Europe/Berlin']], ['text', ['mark']], ['header', ['a:b']],
    ].flatMap(([names, values]) => names.split(' ').map((name) => [name, values])));
}

/* Reads share the operator's data with the operations that only add to it. Every other operation has a tenant of its own,
 * so that what it deletes or consumes is not missed elsewhere. */
async function worlds(queen) {
    const operator = await populate(caller(queen, {}));
    const result = {};
    for (const operation of operations) {
        const id = operation.operationId;
        const shares = ['push', 'addTrace', 'putKey', 'pushEphemeral'].includes(id) || operation.tags.includes('System') ||
            ['read', 'any-role', 'public'].includes(operation['x-access']);
        const headers = shares ? {} : { 'x-queen-tenant': randomUUID() };
        const w = shares ? operator : await populate(caller(queen, headers));
        // These need a message that is not behind a lease.
        if (id.startsWith('pop') || id === 'deadLetterMessage') await w.ok('POST', '/api/v1/ack', ack(w));
        // A job queue cannot be truncated.
        if (id === 'truncatePartition') await w.ok('POST', '/api/v1/configure', { queue: w.queue, options: { leaseScope: 'partition' } });
        result[id] = { headers, stored: stored(w, operation) };
    }
    return result;
}

describe('Schemathesis', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_TENANCY_HEADER: 'true', QUEEN_POP_MAX_TIMEOUT_MS: '1000', QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) } });
    let directory, python;

    /* Rejects with the report if a check fails. Without --url, requests would go to the description's server. */
    const schemathesis = (description, ...options) => run(python, ['-m', 'schemathesis.cli', '--config-file', CONFIGURATION, 'run', description,
        '--url', c.instance.url, '--checks', CHECKS.join(), '--seed', String(SEED), '--max-examples', String(EXAMPLES), ...options], {
        cwd: directory,
        env: { ...process.env, SCHEMATHESIS_HOOKS: 'openapi_hooks', PYTHONPATH: path.join(checkout, 'tests/clients'),
            PYTHONHASHSEED: '0', no_proxy: '127.0.0.1' },
    });

    before(async () => {
        python = await pythonWith('schemathesis');
        directory = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-openapi-'));
        fs.writeFileSync(path.join(directory, 'plan.json'), JSON.stringify({ url: c.instance.url, seed: SEED, worlds: await worlds(c.queen),
            switches: SWITCHES, beyondSchema: BEYOND_SCHEMA, longArrays: EXAMPLES > USUAL_EXAMPLES }));
        await addSeriesPoints(c.instance);
    });
    after(() => directory && fs.rmSync(directory, { recursive: true }));

    it('finds no server error and no answer that contradicts the description', async (t) => {
        const pids = c.instance.pids();
        await schemathesis(DESCRIPTION);

        const answers = fs.readFileSync(path.join(directory, 'answers.ndjson'), 'utf8').trim().split('\n').map((line) => JSON.parse(line));
        const served = answers.filter(({ status }) => status === 200 || status === 201);
        t.diagnostic(`seed ${SEED}: ${answers.length} requests to ${operations.length} operations, ${served.length} served`);
        const unserved = operations.map((o) => o.operationId).filter((id) => !served.some(({ operation }) => operation === id));
        // These need authentication, which is off here. client_tokens and blocks in tests/e2e/core cover them.
        assert.deepEqual(unserved, ['mintToken', 'blockSubject'], 'operations without a successful answer');
        for (const kind of ['worker', 'flusher', 'keeper']) assert.deepEqual(c.instance.pids()[kind], pids[kind], `the ${kind} was restarted`);
    });

    it('fails on a description that is wrong', async () => {
        const wrong = YAML.parse(fs.readFileSync(DESCRIPTION, 'utf8'));
        wrong.paths['/status'].get.responses[200].content['application/json'].schema.properties.engine.type = 'integer';
        delete wrong.paths['/api/v1/resources/queues/{queue}'].get.responses[404];
        delete wrong.components.parameters.minutes.schema.maximum;
        wrong.components.parameters.minutes.schema.minimum = 61;
        const file = path.join(directory, 'wrong.json');
        fs.writeFileSync(file, JSON.stringify(wrong));
        await assert.rejects(schemathesis(file, '--include-operation-id-regex', '^(getLiveness|getQueue|getActivity)$'), ({ message }) => {
            for (const failure of [/Response violates schema/, /Undocumented status code/, /Schema-valid request rejected/]) assert.match(message, failure);
            return true;
        });
    });
});

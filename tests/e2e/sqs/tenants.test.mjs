// Tenants, and tokens that are confined to some queues: no address, handle or cache leads to a queue beyond them.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { before, describe, it } from 'node:test';
import { checkout, run } from '../../lib/instance.mjs';
import { storedName } from '../../lib/internals/stored_queue.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { useSqs } from '../../lib/sqs.mjs';
import {
    arnOf, assertUnchanged, callerOf, createQueue, ENCODINGS, furnish, outcomeOf, QUEUES, redriveTo, stateOf, SUPPORTED, WITH_TOKENS,
} from '../../lib/sqs_access.mjs';
import { bodies } from '../../lib/sqs_queue.mjs';
import { bearer } from '../../lib/tokens.mjs';

const DEFAULT_TENANT = '00000000-0000-0000-0000-000000000001';
const SETTLING = SUPPORTED.filter(([, { settles }]) => settles);
const ON_QUEUE = SUPPORTED.filter(([action]) => !['ListQueues', 'CreateQueue'].includes(action));

/* One worker, so that all callers share its cache of queues and its ack registry. */
const c = useSqs({ workers: 1, env: { ...WITH_TOKENS, QUEEN_TENANT_MAX_POLLS: '1' } });
const checksumProgram = () => `${c.instance.runDir}/handle_checksum`;

/* The handle, as if this queue had delivered its message. */
async function reencode(handle, queue) {
    const bytes = Buffer.from(handle, 'base64url').subarray(0, -8), stored = await storedName(c.instance, queue.sqs.tenant, queue.name);
    return Buffer.concat([bytes, execFileSync(checksumProgram(), { input: Buffer.concat([Buffer.from(`${stored}\0`), bytes]) })]).toString('base64url');
}

/* Offers the handle of `theirs` to `own`: as it is, and re-encoded. Then it counts as any handle whose message is gone. */
async function assertHandleIsUseless(theirs, own) {
    assert.equal(await reencode(own.ReceiptHandle, own), own.ReceiptHandle);
    const reencoded = await reencode(theirs.ReceiptHandle, own);
    await assertUnchanged(theirs.sqs, () => assertUnchanged(own.sqs, async () => {
        for (const [action, { input }] of SETTLING) {
            for (const encoding of ENCODINGS) {
                const outcome = async (ReceiptHandle) => outcomeOf(await own.sqs.call(action, input({ ...own, ReceiptHandle }), { encoding }));
                assert.deepEqual([action, await outcome(theirs.ReceiptHandle), await outcome(reencoded)],
                    [action, 'ReceiptHandleIsInvalid', action.startsWith('Delete') && !own.name.endsWith('.fifo') ? 'ok' : 'InvalidParameterValue']);
            }
        }
    }));
    assert.equal(outcomeOf(await theirs.hide(theirs, 60)), 'ok');
}

/* Each way to give a queue these attributes. */
const waysToSet = (caller, name, attributes) => [
    () => caller.call('SetQueueAttributes', { QueueUrl: name, Attributes: attributes }),
    () => caller.call('CreateQueue', { QueueName: `new-${name}`, Attributes: { FifoQueue: 'true', ...attributes } }),
    ...[name, `new-${name}`].flatMap((queue) => [
        () => caller.native('configure', { queue, mode: 'merge', options: { sqs: { attributes } } }),
        () => caller.native('apply', { queues: { [queue]: { options: { sqs: { attributes } } } } }),
    ]),
];

describe('the queues of others', { concurrency: 6 }, () => {
    before(() => run('cc', ['-o', checksumProgram(), `${checkout}/tests/lib/handle_checksum.c`, '-lxxhash']));

    for (const name of QUEUES) {
        it(`another tenant's ${name} does not exist, by any address`, async () => {
            const theirs = await furnish(await callerOf(c), name), { tenant } = theirs.sqs, stranger = await callerOf(c);
            const addresses = [theirs.QueueUrl, theirs.QueueUrl.replace('000000000000', tenant), arnOf(name, tenant), encodeURIComponent(`${tenant}/${name}`)];
            await assertUnchanged(theirs.sqs, async () => {
                for (const [action, { input }] of ON_QUEUE) {
                    await theirs.sqs.ok('GetQueueUrl', { QueueName: name }); // fills the cache
                    for (const [i, QueueUrl] of addresses.entries()) {
                        const request = { ...input({ ...theirs, QueueUrl }), ...action === 'GetQueueUrl' && { QueueOwnerAWSAccountId: tenant } };
                        assert.equal(outcomeOf(await stranger.call(action, request, { encoding: ENCODINGS[i % 2] })), 'QueueDoesNotExist', `${action} ${QueueUrl}`);
                    }
                    assert.equal(outcomeOf(await stranger.call(action, input(theirs), { headers: { 'X-Queen-Tenant': tenant } })), 'AccessDenied');
                }
            });
            assert.deepEqual(await stateOf(stranger), []);
        });

        it(`every action with another tenant's URL acts on the caller's own ${name}`, async () => {
            const [theirs, own] = await Promise.all([1, 2].map(async () => furnish(await callerOf(c), name)));
            const QueueUrl = theirs.QueueUrl.replace('000000000000', theirs.sqs.tenant);
            await assertUnchanged(theirs.sqs, async () => {
                for (const [action, { input, settles }] of SUPPORTED) {
                    if (settles) await own.send(`c${action}`);
                    const { ReceiptHandle } = settles ? (await own.receive({ MaxNumberOfMessages: 1 }))[0] : own;
                    const answer = await own.sqs.call(action, input({ name, QueueUrl, ReceiptHandle }));
                    assert.deepEqual([action, outcomeOf(answer), answer.text.includes(theirs.mark)], [action, 'ok', false]);
                }
            });
        });

        it(`another tenant's handle of ${name} settles nothing`, async () => {
            await assertHandleIsUseless(...await Promise.all([1, 2].map(async () => furnish(await callerOf(c), name))));
        });

        it(`a handle of ${name} settles nothing for a token that is confined to another queue`, async () => {
            const admin = await callerOf(c), confined = await admin.as({ queues: ['own-*'] });
            await assertHandleIsUseless(...await Promise.all([furnish(admin, name), furnish(confined, `own-${name}`)]));
        });

        it(`a dead letter of ${name} stays with its tenant, whichever account the ARN has`, async () => {
            const [them, caller] = await Promise.all([callerOf(c), callerOf(c)]);
            const [, target] = await Promise.all([them, caller].map((who) => createQueue(who, name)));
            const source = await createQueue(caller, `source-${name}`, redriveTo(arnOf(name, them.tenant)));
            await assertUnchanged(them, async () => {
                await source.send('a');
                await source.receive({ VisibilityTimeout: 0 });
                assert.deepEqual([await source.receive(), bodies(await target.receive())], [[], ['a']]);
            });
            assert.deepEqual((await them.ok('ListDeadLetterSourceQueues', { QueueUrl: name })).queueUrls, []);
        });
    }

    it("the default tenant cannot use another's stored name as an address or a dead-letter queue", async () => {
        const theirs = await furnish(await callerOf(c)), caller = await callerOf(c, { tenant: DEFAULT_TENANT });
        const name = await storedName(c.instance, theirs.sqs.tenant, theirs.name), own = await createQueue(caller, 'own.fifo');
        await assertUnchanged(theirs.sqs, () => assertUnchanged(caller, async () => {
            for (const [action, { input }] of ON_QUEUE) {
                for (const QueueUrl of [caller.url(name), arnOf(name)]) {
                    assert.match(outcomeOf(await caller.call(action, input({ ...theirs, name, QueueUrl }))), /^Invalid(Address|ParameterValue)$/, action);
                }
            }
            assert.equal(outcomeOf(await caller.call('CreateQueue', { QueueName: name })), 'InvalidParameterValue');
            assert.deepEqual(await caller.ok('ListQueues', { QueueNamePrefix: theirs.sqs.tenant }), {});
            for (const set of waysToSet(caller, own.name, redriveTo(arnOf('') + name))) assert.match((await set()).text, /is the ARN of a queue/);
        }));
    });

    it('queues of the same name have their own attributes and deduplication ids', async () => {
        const [small, large] = await Promise.all(['1024', '2048'].map(async (MaximumMessageSize) => createQueue(await callerOf(c), 'orders.fifo', { MaximumMessageSize })));
        const send = (queue, MessageBody) => queue.call('SendMessage', { MessageBody, MessageGroupId: 'g', MessageDeduplicationId: 'same' });
        const long = 'x'.repeat(1500), answers = await Promise.all([send(small, long), send(large, long), send(small, 'short')]);
        assert.deepEqual(answers.map(outcomeOf), ['InvalidParameterValue', 'ok', 'ok']);
        assert.deepEqual([bodies(await small.receive()), bodies(await large.receive())], [['short'], [long]]);
        await small.ok('PurgeQueue');
        assert.equal((await send(large, 'again')).json.MessageId, answers[1].json.MessageId);
    });

    it("another caller's NextToken lists only the caller's own queues", async () => {
        const [them, caller] = await Promise.all([callerOf(c), callerOf(c)]), confined = await them.as({ queues: ['a.fifo', 'c*'] });
        for (const [who, names] of [[them, ['b', 'c', 'd']], [caller, ['e']]]) {
            await createQueue(who, 'a.fifo');
            for (const name of names) await createQueue(who, `${name}.fifo`, redriveTo(arnOf('a.fifo')));
        }
        for (const [action, input, list] of [['ListQueues', {}, 'QueueUrls'], ['ListDeadLetterSourceQueues', { QueueUrl: 'a.fifo' }, 'queueUrls']]) {
            const { NextToken } = await them.ok(action, { ...input, MaxResults: 1 });
            for (const [who, name] of [[caller, 'e.fifo'], [confined, 'c.fifo']]) {
                assert.deepEqual(await who.ok(action, { ...input, NextToken, MaxResults: 1 }), { [list]: [who.url(name)] });
            }
        }
    });

    it('a confined token gets the same refusal for a queue beyond its claim, whether or not that exists', async () => {
        const theirs = await furnish(await callerOf(c)), confined = await theirs.sqs.as({ queues: ['orders', 'own*'] });
        await assertUnchanged(theirs.sqs, async () => {
            for (const [action, { input }] of SUPPORTED.filter(([name]) => name !== 'ListQueues')) {
                for (const queue of [theirs, { ...theirs, QueueUrl: arnOf(theirs.name) }, { ...theirs, name: 'absent', QueueUrl: 'absent' }]) {
                    for (const encoding of ENCODINGS) assert.equal(outcomeOf(await confined.call(action, input(queue), { encoding })), 'AccessDenied', action);
                }
                const byPath = await confined.call(action, input({ ...theirs, QueueUrl: undefined }), { path: new URL(theirs.QueueUrl).pathname });
                assert.equal(outcomeOf(byPath), 'AccessDenied', action);
            }
        });
    });

    it('a confined token names no dead-letter queue beyond its claim, for an old queue or a new one', async () => {
        const admin = await callerOf(c), confined = await admin.as({ queues: ['own*', 'new-*'] });
        await Promise.all(['own.fifo', 'vault.fifo'].map((name) => createQueue(admin, name)));
        await assertUnchanged(admin, async () => {
            for (const arn of [arnOf('vault.fifo'), arnOf('vault.fifo').replace('vault', '%76ault'), arnOf('absent.fifo')]) {
                for (const set of waysToSet(confined, 'own.fifo', redriveTo(arn))) assert.match((await set()).text, /claim does not cover/);
            }
        });
    });
});

describe('QUEEN_TENANT_MAX_POLLS', () => {
    it("counts a tenant's native and SQS polls together, and no other tenant's", async () => {
        const queues = await Promise.all([1, 2].map(async () => createQueue(await callerOf(c), 'orders.fifo'))), [first, second] = queues;
        const polls = [];
        for (const [i, queue] of queues.entries()) {
            polls.push(queue.ok('ReceiveMessage', { WaitTimeSeconds: 20 }, { encoding: ENCODINGS[i] }));
            await quiet(c.instance);
        }
        assert.match((await first.call('ReceiveMessage', { WaitTimeSeconds: 20 }, { encoding: 'query' })).headers['queen-warning'], /QUEEN_TENANT_MAX_POLLS/);
        assert.equal((await c.queen.pop(second.name, { wait: true }, bearer(second.sqs.token))).status, 429);
        await Promise.all([first.send('first'), second.send('second')]);
        assert.deepEqual(bodies((await polls[0]).Messages), ['first']);
        assert.match(await polls[1], /<Body>second</);
    });
});

// What the logs say of SQS requests: an audit line for each change of a queue, and never a token.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { describe, it } from 'node:test';
import { unique, until } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { useSqs } from '../../lib/sqs.mjs';
import { callerOf, CASES, ENCODINGS, furnish, SUPPORTED, WITH_TOKENS } from '../../lib/sqs_access.mjs';

const c = useSqs({ workers: 1, env: { ...WITH_TOKENS, QUEEN_LOG_FORMAT: 'json', QUEEN_LOG_LEVEL: 'debug', QUEEN_ACCESS_LOG: 'true' } });
const auditLines = (id) => c.instance.log('worker').split('\n').filter((line) => line.includes(id) && line.endsWith('}'))
    .map((line) => JSON.parse(line)).filter((line) => line.target === 'audit');

describe('the audit log', { concurrency: 6 }, () => {
    for (const [action, { input, audit }] of SUPPORTED) {
        it(audit ? `records ${action} as ${audit}` : `does not record ${action}`, () => Promise.all(ENCODINGS.map(async (encoding) => {
            const admin = await callerOf(c), queue = await furnish(admin), request = input(queue), id = unique('request');
            await admin.ok(action, request, { encoding, headers: { 'X-Request-Id': id } });
            if (!audit) return assert.deepEqual(auditLines(id), []);
            await until(() => auditLines(id).at(-1)?.outcome === 'done', 'the last line');
            const lines = auditLines(id), expected = { message: audit, subject: 'alice', tenant: admin.tenant, address: '127.0.0.1', queue: request.QueueName ?? queue.name };
            assert.match(lines.map((line) => line.outcome).join(), /^(started,)?done$/);
            for (const line of lines) assert.deepEqual(line, { ...line, ...expected });
            assert.match(lines.at(-1).count, audit === 'queue.configure' ? /^[1-9]/ : /^2$/);
        })));
    }

    it('records no change that a protected queue has refused', async () => {
        const admin = await callerOf(c), queue = await furnish(admin), id = unique('request');
        await admin.native('configure', { queue: queue.name, options: { protected: true }, mode: 'merge' });
        assert.equal((await admin.call('TagQueue', CASES.TagQueue.input(queue), { headers: { 'X-Request-Id': id } })).code, 'AccessDenied');
        assert.deepEqual(auditLines(id).filter((line) => line.outcome === 'done'), []);
    });
});

describe('a token', () => {
    it('is in no log and no answer, whether it is accepted, refused or in the wrong place', async () => {
        const admin = await callerOf(c), queue = await furnish(admin), id = unique('request');
        const refused = await Promise.all([{ exp: 1 }, { role: 'guest' }, { queues: ['other'] }, { tenant: 7 }].map((claims) => admin.as(claims)));
        const texts = [], keep = ({ text, headers }) => texts.push(text, JSON.stringify(headers));
        for (const encoding of ENCODINGS) {
            for (const caller of [admin, ...refused]) {
                for (const [action, { input }] of Object.entries(CASES).filter(([name]) => caller !== admin || name !== 'DeleteQueue')) {
                    keep(await caller.call(action, input(queue), { encoding }));
                }
            }
            const credential = { Authorization: `AWS4-HMAC-SHA256 Credential=${admin.token}/20260101/us-east-1/sqs/aws4_request` };
            keep(await c.sqs.call('ListQueues', {}, { encoding, headers: credential }));
            keep(await c.sqs.call('ListQueues', {}, { encoding, path: `/?X-Amz-Security-Token=${admin.token}` }));
            keep(await admin.call('ListQueues', {}, { encoding, path: `/?X-Amz-Security-Token=${admin.token}` }));
            keep(await admin.call('ListQueues', { SecurityToken: admin.token }, { encoding }));
            keep(await admin.call('ListQueues', `{${admin.token}`, { encoding, headers: { 'X-Request-Id': id } }));
        }
        await until(() => c.instance.log('access').includes(id), 'nginx has written its log');
        await quiet(c.instance);
        const folder = `${c.instance.runDir}/log`;
        const places = [['an answer', texts.join()], ...fs.readdirSync(folder).map((file) => [file, fs.readFileSync(`${folder}/${file}`, 'utf8')])];
        for (const { token } of [admin, ...refused]) {
            assert.deepEqual(places.filter(([, text]) => text.includes(token.split('.')[2])).map(([place]) => place), []);
        }
    });
});

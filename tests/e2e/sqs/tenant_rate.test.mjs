// QUEEN_TENANT_RATE_LIMIT counts every action but deletes and changes of visibility, and each tenant apart.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { until } from '../../lib/queen.mjs';
import { useSqs } from '../../lib/sqs.mjs';
import { callerOf, ENCODINGS, SUPPORTED, WITH_TOKENS } from '../../lib/sqs_access.mjs';

const c = useSqs({ workers: 1, env: { ...WITH_TOKENS, QUEEN_TENANT_RATE_LIMIT: '1' } });
/* The limit applies before the queue is looked up. */
const ABSENT = { name: 'absent', QueueUrl: 'absent', ReceiptHandle: 'a' };
const isThrottled = ({ text, headers }) => `${text} ${headers['queen-warning']}`.includes('QUEEN_TENANT_RATE_LIMIT');

describe("a tenant's rate", { concurrency: 4 }, () => {
    for (const [action, { input, settles }] of SUPPORTED) {
        it(`${settles ? 'does not limit' : 'limits'} ${action}`, async () => {
            for (const encoding of ENCODINGS) {
                const call = (caller) => caller.call(action, input(ABSENT), { encoding }), busy = await callerOf(c);
                const burst = async () => (await Promise.all([busy, busy, busy, busy].map(call))).some(isThrottled);
                if (settles) assert.equal(await burst(), false);
                else await until(burst, 'a refusal');
                assert.equal(isThrottled(await call(await callerOf(c))), false);
            }
        });
    }
});

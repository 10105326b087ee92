// Every action against every role, in both encodings, and what even an admin cannot do to a protected queue.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useSqs } from '../../lib/sqs.mjs';
import { actionsInSource, assertUnchanged, callerOf, CASES, ENCODINGS, furnish, outcomeOf, ROLES, stateOf, SUPPORTED, WITH_TOKENS } from '../../lib/sqs_access.mjs';
import { sign } from '../../lib/tokens.mjs';

const c = useSqs({ workers: 1, env: WITH_TOKENS });

describe('roles', { concurrency: 6 }, () => {
    it('every action has a case', () => assert.deepEqual(Object.keys(CASES).sort(), actionsInSource().sort()));

    it('a token that is missing, not valid or without the role changes nothing', async () => {
        const admin = await callerOf(c), queue = await furnish(admin), claims = { role: 'admin', tenant: admin.tenant };
        const invalid = { missing: undefined, expired: await sign({ ...claims, exp: 1 }), foreign: await sign(claims, undefined, Buffer.alloc(64, 1)) };
        const tokens = Object.fromEntries(await Promise.all([...ROLES, 'guest', undefined].map(async (role) => [role, await sign({ ...claims, role })])));
        for (const [action, { roles, input }] of Object.entries(CASES)) {
            await assertUnchanged(admin, async () => {
                for (const [who, token] of Object.entries({ ...invalid, ...tokens }).filter(([role]) => !roles.includes(role))) {
                    for (const encoding of ENCODINGS) {
                        const { status, code } = await c.sqs.call(action, input(queue), { token, encoding });
                        assert.deepEqual([status, code], [403, who in invalid ? 'InvalidClientTokenId' : 'AccessDenied'], `${action} by ${who} in ${encoding}: ${status} ${code}`);
                    }
                }
            });
        }
    });

    for (const [action, { roles, input, changes, unsupported }] of Object.entries(CASES)) {
        it(`${action} is for ${roles.join(', ')}`, async () => {
            const attempts = roles.flatMap((role) => ENCODINGS.map((encoding) => ({ role, encoding })));
            const call = async (queue, { role, encoding }) => assert.equal(outcomeOf(await (await queue.sqs.as({ role })).call(action, input(queue), { encoding })),
                unsupported ? 'UnsupportedOperation' : 'ok');
            if (changes) {
                await Promise.all(attempts.map(async (attempt) => {
                    const queue = await furnish(await callerOf(c)), before = await stateOf(queue.sqs);
                    await call(queue, attempt);
                    assert.notDeepEqual(await stateOf(queue.sqs), before);
                }));
            } else {
                const queue = await furnish(await callerOf(c));
                await assertUnchanged(queue.sqs, () => Promise.all(attempts.map((attempt) => call(queue, attempt))));
            }
        });
    }
});

describe('a protected queue', { concurrency: 6 }, () => {
    for (const [action, { input, audit }] of SUPPORTED.filter(([name, { changes }]) => changes && name !== 'CreateQueue')) {
        const refuses = audit === 'queue.configure';
        it(`${refuses ? 'refuses' : 'allows'} an admin's ${action}`, async () => {
            const admin = await callerOf(c), queue = await furnish(admin);
            assert.equal((await admin.native('configure', { queue: queue.name, options: { protected: true }, mode: 'merge' })).status, 200);
            const call = async (encoding) => outcomeOf(await admin.call(action, input(queue), { encoding }));
            if (refuses) await assertUnchanged(admin, async () => assert.deepEqual(await Promise.all(ENCODINGS.map(call)), ['AccessDenied', 'AccessDenied']));
            else assert.equal(await call('json'), 'ok');
        });
    }
});

// A schedule still belongs to its definition after it has moved to a new encryption key.
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { changeSchedules, storedSchedulePayload } from '../../lib/internals/schedules.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

const OLD_KEY = 'ab'.repeat(32);
const NEW_KEY = 'cd'.repeat(32);
const hourly = (payload) => ({ everySeconds: 3600, payload });
const hostWith = (key, other) => ({
    workers: 1,
    env: { QUEEN_ENCRYPTION_KEY: key, QUEEN_ENCRYPTION_OLD_KEYS: other },
});

async function send(host, method, path, body) {
    const answer = await host.queen.request(method, `/api/v1/${path}`, { body: JSON.stringify(body) });
    assert.equal(answer.status, 200, answer.text);
    return answer.json;
}

function define(host, queue, schedules) {
    const queues = { [queue]: { options: { encryptionEnabled: true }, schedules } };
    return send(host, 'POST', 'definitions', { queues });
}

describe('after a key rotation', () => {
    const rotated = useQueen(hostWith(NEW_KEY, OLD_KEY));
    const earlier = useFarHost(rotated, hostWith(OLD_KEY, NEW_KEY));
    const put = (queue, payload) => send(rotated, 'PUT', `schedules/${queue}/k`, hourly(payload));

    const moves = {
        'a tick': (queue) => changeSchedules(rotated.instance, queue, { nextAt: 'now' }),
        'a PUT': (queue) => put(queue, 1),
        'a queue file': async (queue) => {
            await send(rotated, 'POST', 'apply', await send(rotated, 'GET', `export?queue=${queue}`));
        },
    };
    const cases = Object.keys(moves).flatMap((move) => [
        { queue: unique(), move, action: 'changes', schedules: { k: hourly(2) } },
        { queue: unique(), move, action: 'drops', schedules: {} },
    ]);
    const edited = unique();

    before(async () => {
        const queues = [edited, ...cases.map(({ queue }) => queue)];
        await Promise.all(queues.map((queue) => define(earlier, queue, { k: hourly(1) })));
        await earlier.instance.down();
    });

    for (const { queue, move, action, schedules } of cases) {
        it(`code ${action} a schedule that ${move} has encrypted anew`, async () => {
            const stored = () => storedSchedulePayload(rotated.instance, queue);
            const withOldKey = await stored();
            await moves[move](queue);
            await until(async () => !withOldKey.equals(await stored()), 'the new key');

            const { changes, warnings } = await define(rotated, queue, schedules);
            assert.deepEqual(warnings, []);
            assert.deepEqual(changes.map(({ to }) => to), [schedules.k ?? null]);
        });
    }

    it("code leaves an operator's later change", async () => {
        await put(edited, 1);
        await put(edited, 'operator');
        const { changes, warnings } = await define(rotated, edited, {});
        assert.deepEqual(changes, []);
        assert.match(warnings[0].text, /stays as an operator has set it/);
    });
});

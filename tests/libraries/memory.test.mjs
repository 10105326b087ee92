// What the Node client remembers belongs to a token, and is bounded. A fetch in memory shows what it asks again.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Memory } from '../../app/clients/node/client/memory.mjs';
import { Jobs } from '../../app/clients/node/index.mjs';

const jwt = (claims) => `header.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.signature`;

/* A task whose requests are listed in `routes`. `refusals` has the status and code of some routes. */
function watchedTask({ token, options, refusals = {} }) {
    const routes = [];
    const fetch = async (url) => {
        const route = url.split('/').at(-1);
        routes.push(route);
        const [status, code] = refusals[route] ?? [];
        if (status) return Response.json({ error: code, code }, { status });
        return Response.json(route === 'push' ? [{ status: 'queued' }] : { warnings: [] });
    };
    return { task: new Jobs({ token, fetch }).define('mail', options), routes };
}

it('makes a first use for each token, but not for a renewed one', async () => {
    let token;
    const { task, routes } = watchedTask({ token: () => token });
    const isFirstUse = [];
    for (token of [jwt({ tenant: 'a', exp: 1 }), jwt({ tenant: 'a', exp: 2 }), jwt({ tenant: 'b' }), 'not.a.jwt', 'opaque', 'opaque']) {
        await task.add(1);
        isFirstUse.push(routes.splice(0).includes('create'));
    }
    assert.deepEqual(isFirstUse, [true, false, true, true, true, false]);
});

it('calls a token function once for each request', async (t) => {
    const token = t.mock.fn(async () => 'token');
    const { task, routes } = watchedTask({ token });
    await Promise.all([task.add(1), task.add(2)]);
    assert.deepEqual([routes, token.mock.callCount()], [['create', 'push', 'push'], 3]);
});

it('adds after a first use that found no database, unless the task is encrypted', async () => {
    const refusals = { create: [503, 'timeout'] };
    const plain = watchedTask({ refusals });
    await plain.task.add(1);
    await plain.task.add(2);
    assert.deepEqual(plain.routes, ['create', 'push', 'push']);

    const encrypted = watchedTask({ refusals, options: { encryptionEnabled: true } });
    await assert.rejects(encrypted.task.add(1), { status: 503 });
    assert.deepEqual(encrypted.routes, ['create']);
});

it('gives up on a queue that stays missing', async () => {
    const { task, routes } = watchedTask({ refusals: { push: [404, 'no_such_queue'] } });
    await assert.rejects(task.add(1), { status: 404 });
    assert.deepEqual(routes, ['create', 'push', 'create', 'push', 'create', 'push']);
});

it('has one bound for all tokens', () => {
    const memory = new Memory();
    for (let number = 0; number < 10_000; number++) {
        memory.sectionOfToken(String(number)).set('mail', number);
        memory.set('busy', true);
    }
    const oldest = ['0', '1'].map((token) => memory.sectionOfToken(token).get('mail'));
    assert.deepEqual([oldest, memory.get('busy')], [[undefined, 1], true]);
});

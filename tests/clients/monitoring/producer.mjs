// The Node package's requests beside real tracers and mocks. library_monitoring.test.mjs runs it.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { context, propagation, SpanKind } from '@opentelemetry/api';
import { FakeJobs, Jobs } from 'queen-jobs';
import { fetch as undiciFetch, MockAgent } from 'undici';
import { envelopes, exporter, Sentry } from './monitor.mjs';
import { resultsOf, startStub } from './stub_broker.mjs';

// The stub's own spans are those of a server.
const isPush = ({ name, kind }) => name === 'POST' && kind === SpanKind.CLIENT;
const addEight = (jobs) => Promise.all(Array.from({ length: 8 }, (_, n) => jobs.add('mail', n)));

it("traces an add as a part of its caller's request", async (t) => {
    const jobs = new Jobs({ url: (await startStub(t)).url });
    await Sentry.startSpan({ name: 'checkout' }, () => jobs.add('mail', 1));
    await Sentry.flush();
    assert.match(JSON.stringify(envelopes), /api\/v1\/push/);
    assert.ok(exporter.getFinishedSpans().some(isPush));
});

it('hides a shared push from both tracers', async (t) => {
    const stub = await startStub(t);
    await Sentry.flush();
    exporter.reset();
    envelopes.length = 0;
    await Sentry.startSpan({ name: 'checkout' }, () => addEight(new Jobs({ url: stub.url })));
    await Sentry.flush();
    assert.deepEqual(stub.sizes(), [1, 1, 6]);
    assert.equal(exporter.getFinishedSpans().filter(isPush).length, 2);
    assert.equal(JSON.stringify(envelopes).match(/"name":"POST 127/g).length, 2);
});

it('shares adds, and repeats one after a hang-up', async (t) => {
    const stub = await startStub(t);
    const jobs = new Jobs({ url: stub.url });
    await addEight(jobs);
    stub.doomConnections();
    await jobs.add('mail', 1);
    assert.deepEqual(stub.sizes(), [1, 1, 1, 6]);
});

it('leaves out baggage that would make the headers of a job too large', async () => {
    const task = new FakeJobs().define('mail');
    async function keepsBaggage(length) {
        const baggage = propagation.createBaggage({ visitor: { value: 'x'.repeat(length) } });
        const visit = propagation.setBaggage(context.active(), baggage);
        const id = await context.with(visit, () => task.add(1));
        return 'baggage' in (await task.get(id)).headers;
    }
    assert.deepEqual([await keepsBaggage(10), await keepsBaggage(4000)], [true, false]);
});

it('gives a span the class of whatever a handler throws', async () => {
    class Bounced extends Error {}
    for (const [thrown, type] of [
        [new Bounced(), 'Bounced'],
        ['a string', '_OTHER'],
        [undefined, '_OTHER'],
    ]) {
        const jobs = new FakeJobs();
        const task = jobs.define('mail', { retryLimit: 0 });
        await task.add(1);
        await jobs.run([task.handle(() => Promise.reject(thrown))]).catch(() => {});
        assert.equal(exporter.getFinishedSpans().at(-1).attributes['error.type'], type);
    }
});

// Each returns the fetch to pass.
const MOCKS = {
    MockAgent(_t, url, answer) {
        const dispatcher = new MockAgent();
        const push = dispatcher.get(url).intercept({ method: 'POST', path: '/api/v1/push' });
        push.reply(201, ({ body }) => answer(JSON.parse(body))).persist();
        return (address, request) => undiciFetch(address, { ...request, dispatcher });
    },
    async nock(t, url, answer) {
        const { default: nock } = await import('nock'); // The import replaces fetch.
        t.after(() => nock.restore());
        nock(url)
            .persist()
            .post('/api/v1/push')
            .reply(async (request) => [201, answer(await request.json())]);
        return fetch;
    },
};

for (const [name, install] of Object.entries(MOCKS)) {
    it(`lets ${name} see each job`, async (t) => {
        const { url } = await startStub(t);
        const sizes = [];
        const send = await install(t, url, ({ items }) => {
            sizes.push(items.length);
            return resultsOf(items);
        });
        const jobs = new Jobs({ url, fetch: send });
        await addEight(jobs);
        await addEight(jobs);
        assert.deepEqual(sizes, Array(16).fill(1));
    });
}

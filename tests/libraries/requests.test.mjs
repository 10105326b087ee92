// The rules of the Node package's requests. No broker runs.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { Broker } from '../../app/clients/node/http/broker.mjs';
import { fromJson, toJson } from '../../app/clients/node/http/json.mjs';
import { Jobs } from '../../app/clients/node/index.mjs';
import { resultsOf, startStub } from './stub_broker.mjs';

const times = (length, call) => Promise.all(Array.from({ length }, (_, index) => call(index)));
const hangUp = ({ response }) => response.destroy();
const read = (url, send) => new Broker(url, '', send).request('GET', 'jobs/mail');

const TRANSPORTS = {
    "the package's client": {},
    'a passed fetch': { fetch, shareAdds: true },
};

for (const [name, options] of Object.entries(TRANSPORTS)) {
    describe(`over ${name}`, () => {
        async function setUp(t) {
            const stub = await startStub(t);
            const jobs = new Jobs({ url: stub.url, ...options });
            await times(4, () => read(stub.url, options.fetch)); // Leaves several idle connections.
            stub.requests = [];
            return { stub, add: (payload) => jobs.add('mail', payload) };
        }

        it('concurrent adds share a request', async (t) => {
            const { stub, add } = await setUp(t);
            const ids = await times(8, add);
            assert.deepEqual(stub.sizes(), [1, 1, 6]);
            assert.equal(new Set(ids).size, 8);
        });

        it('an add outlasts connections that end as they are used', async (t) => {
            const { stub, add } = await setUp(t);
            stub.doomConnections();
            await add(1);
            assert.deepEqual(stub.sizes(), [1]);
        });
    });
}

describe("the package's client", () => {
    async function stubWithIdleConnections(t) {
        const stub = await startStub(t);
        await times(4, () => read(stub.url));
        stub.requests = [];
        return stub;
    }

    it('reads although its connections end as they are used', async (t) => {
        const stub = await stubWithIdleConnections(t);
        t.mock.method(performance, 'now', () => 0);
        stub.doomConnections();
        assert.deepEqual(await read(stub.url), { options: stub.options });
    });

    it('avoids connections that were closed while the loop was blocked', async (t) => {
        const stub = await stubWithIdleConnections(t);
        stub.server.closeAllConnections();
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
        await new Broker(stub.url).request('POST', 'timers', []);
        assert.equal(stub.requests.length, 1);
    });
});

describe('after a hang-up', () => {
    it('a read is repeated once, and a write is not', async (t) => {
        const stub = await startStub(t);
        t.mock.method(performance, 'now', () => 0);
        stub.onRequest = hangUp;
        for (const method of ['GET', 'POST', 'PUT', 'DELETE']) {
            await assert.rejects(
                new Broker(stub.url).request(method, 'schedules/a/b'),
                /fetch failed/,
            );
        }
        assert.deepEqual(
            stub.requests.map(({ method }) => method),
            ['GET', 'GET', 'POST', 'PUT', 'DELETE'],
        );
    });

    it('a read that has waited for long does not wait again', async (t) => {
        const stub = await startStub(t);
        t.mock.method(performance, 'now', () => stub.requests.length * 20000);
        stub.onRequest = hangUp;
        await assert.rejects(read(stub.url), /fetch failed/);
        assert.equal(stub.requests.length, 1);
    });

    const withOptions = (options) => [200, { options: { dedupWindowSeconds: 120, ...options } }];
    const postponing = withOptions({ postponeByPush: true });
    for (const [name, [status, content], job, pushes] of [
        ['a dedup window of 120 s', withOptions({}), { delaySeconds: 5 }, 2],
        ['a shorter window', withOptions({ dedupWindowSeconds: 119 }), {}, 1],
        ['postponeByPush and a plain job', postponing, {}, 2],
        ['postponeByPush and a delayed job', postponing, { delaySeconds: 5 }, 1],
        ['a missing queue', [404, { error: 'no such queue' }], {}, 2],
        ['options that the token may not read', [403, { error: 'forbidden' }], {}, 1],
    ]) {
        it(`a push is ${pushes === 2 ? '' : 'not '}repeated with ${name}`, async (t) => {
            const stub = await startStub(t);
            stub.onRequest = ({ method, response }) => {
                if (method === 'GET') response.writeHead(status).end(JSON.stringify(content));
                else response.destroy();
            };
            await assert.rejects(new Jobs({ url: stub.url }).add('mail', 1, job), /fetch failed/);
            assert.equal(stub.sizes().length, pushes);
        });
    }
});

describe("the application's own fetch", () => {
    it('gets a call for each job if it is a mock', async (t) => {
        const payloads = [];
        async function mock(_url, { body = '{}' }) {
            const { items } = JSON.parse(body);
            if (!items) return Response.json({ options: { leaseScope: 'message' } });
            payloads.push(items[0].payload);
            return Response.json(resultsOf(items));
        }
        const jobs = new Jobs({ url: (await startStub(t)).url, fetch: mock });
        await jobs.add('mail', 'first');
        await times(5, (n) => jobs.add('mail', n));
        assert.deepEqual(payloads, ['first', 0, 1, 2, 3, 4]);
    });

    it('is told to cache nothing', async (t) => {
        const send = t.mock.fn(async () => Response.json({}));
        const broker = new Broker('http://127.0.0.1', '', send);
        await broker.request('POST', 'timers', []);
        await broker.request('GET', 'jobs/mail');
        assert.deepEqual(
            send.mock.calls.map((call) => call.arguments[1].cache),
            ['no-store', 'no-store'],
        );
    });
});

it('only jobs of one kind share a request', async (t) => {
    const stub = await startStub(t);
    const jobs = new Jobs({ url: stub.url });
    const kinds = [
        {},
        { runAt: new Date(0) },
        { runAt: new Date('2100-01-01') },
        { flow: { key: 'f' } },
    ];
    await times(16, (n) => jobs.add('mail', n % 4, kinds[n % 4]).catch(() => {}));
    const batches = stub.requests.filter(({ items }) => items?.length > 1);
    const payloads = batches.map(({ items }) => items.map(({ payload }) => payload).join(''));
    assert.deepEqual(payloads.sort(), ['00', '11', '22', '33']);
});

describe('the ten seconds for connecting', () => {
    /* Returns a function that lets seconds pass for setInterval. */
    function controlIntervals(t) {
        t.mock.timers.enable({ apis: ['setInterval'] });
        return (seconds) => times(seconds, () => t.mock.timers.tick(1000));
    }

    it('do not limit the wait for an answer', async (t) => {
        const stub = await startStub(t);
        const pass = controlIntervals(t);
        stub.onRequest = ({ answer }) => pass(30).then(answer);
        assert.deepEqual(await read(stub.url), { options: stub.options });
    });

    it('include the TLS handshake', async (t) => {
        const silent = net.createServer().listen(0, '127.0.0.1');
        t.after(() => silent.close());
        await once(silent, 'listening');
        const pass = controlIntervals(t);
        const failure = read(`https://127.0.0.1:${silent.address().port}`).catch((error) => error);
        const [socket] = await once(silent, 'connection');
        await once(socket, 'data');
        await pass(10);
        socket.end('This is not TLS.');
        assert.equal((await failure).cause.code, 'ETIMEDOUT');
    });
});

describe('an answer', () => {
    it('is decoded if it is compressed', async (t) => {
        const stub = await startStub(t);
        const readEncoded = (encoding, content, status = 200) => {
            stub.onRequest = ({ response }) =>
                response.writeHead(status, { 'Content-Encoding': encoding }).end(content);
            return read(stub.url);
        };
        assert.equal(await readEncoded('GZIP', gzipSync('7')), 7);
        assert.equal(await readEncoded('identity', '7'), 7);
        assert.equal(await readEncoded('gzip', '', 204), null);
        await assert.rejects(readEncoded('gzip', 'not gzip'), /TypeError: terminated/);
    });

    it('is an error that names the new address, if it is a redirect', async (t) => {
        const stub = await startStub(t);
        const moved = `${stub.url.replace('//', '//ada:secret@')}/new/api/v1/timers?key=secret`;
        for (const send of [undefined, fetch]) {
            for (const status of [300, 301, 302, 303, 307, 308]) {
                for (const [method, Location, address] of [
                    ['POST', moved, `${stub.url}/new`],
                    ['GET', '/login?next=secret', `${stub.url}/login`],
                ]) {
                    stub.requests = [];
                    stub.onRequest = ({ response }) =>
                        response.writeHead(status, { Location }).end();
                    const reason = `a redirect to ${address} is not followed; check the broker's URL`;
                    await assert.rejects(new Broker(stub.url, '', send).request(method, 'timers'), {
                        status,
                        message: `Queen answered ${status}: ${reason}`,
                    });
                    assert.equal(stub.requests.length, 1);
                }
            }
        }
    });

    it('loses the token if it is an error, unless the token could be a word', async (t) => {
        const stub = await startStub(t);
        stub.onRequest = ({ response }) => response.writeHead(401).end('12345678 has expired');
        const readWith = (token) => new Broker(stub.url, token).request('GET', 'jobs/mail');
        await assert.rejects(readWith('12345678'), /: \[token\] has expired/);
        await assert.rejects(readWith('has'), /: 12345678 has expired/);
    });
});

it("a token function that hangs meets the request's time limit", async (t) => {
    const broker = new Broker((await startStub(t)).url, () => new Promise(() => {}));
    const request = broker.request('GET', 'jobs/mail', undefined, { seconds: 0.001 });
    await assert.rejects(request, { name: 'TimeoutError' });
});

it('JSON refuses a value that it would lose, and names its field', () => {
    const lost = {
        'a Set': new Set(['ada']),
        'a Map': new Map([['a', 1]]),
        'a Promise': Promise.resolve(1),
        'a RegExp': /a/,
        'an Error': new RangeError('too far'),
        'an ArrayBuffer': new ArrayBuffer(1),
        'a Generator': (function* () {})(),
        'an invalid Date': new Date('never'),
        NaN: NaN,
        '-Infinity': -Infinity,
    };
    for (const [kind, value] of Object.entries(lost)) {
        const message = `the field "to" of a job is ${kind}, which JSON cannot hold`;
        assert.throws(() => toJson({ mail: { to: value } }), { name: 'TypeError', message });
        assert.throws(() => toJson([value]), TypeError);
    }
});

it('JSON takes plain data, instances, and what has a toJSON', () => {
    class Order {
        id = 7;
        send = () => {};
        [Symbol.toStringTag] = 'Order';
    }
    const tags = Object.assign(new Set(['a']), { toJSON: () => ['a'] });
    assert.equal(
        toJson([new Order(), tags, new Date(0), { none: undefined }, Object.create(null), 1e21]),
        '[{"id":7},["a"],"1970-01-01T00:00:00.000Z",{},{},1e+21]',
    );
});

it('JSON reports a number that JavaScript rounds', () => {
    const lossesOf = (text) => {
        const losses = [];
        fromJson(text, (loss) => losses.push(loss));
        return losses;
    };
    assert.deepEqual(lossesOf('[9007199254740991]'), []);
    assert.match(lossesOf('[-9007199254740993]')[0], /beyond 2\^53/);
});

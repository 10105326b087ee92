// The parts of the instruction count that need no valgrind.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { it } from 'node:test';
import { previousBuild } from '../previous_build.mjs';
import { Callgrind } from './callgrind.mjs';
import { inLockstep } from './lockstep.mjs';
import { Recording, withProcessId } from './recorder.mjs';
import { Times } from './times.mjs';
import { comparedCosts, typicalCosts } from './typical.mjs';

function message(type, text = '') {
    const length = Buffer.alloc(4);
    length.writeUInt32BE(4 + text.length);
    return Buffer.concat([Buffer.from(type), length, Buffer.from(text)]);
}
const start = (lane) => message('', `\0\x03\0\0application_name\0queen-${lane} r1 host\0\0`);
const prepare = (name, text = 'select $1') => Buffer.concat([message('P', `${name}\0${text}\0`), message('S')]);
const execute = (name, value) => Buffer.concat([message('B', `\0${name}\0${value}`), message('E'), message('S')]);
const SET_UP = message('Q', 'set up\0');
const answer = (text) => Buffer.concat([message('D', text), message('Z', 'I')]);

it('records the statements of requests so that one session can repeat them, however the bytes arrive', () => {
    const recording = new Recording(), [first, second, keeper] = [recording.session(), recording.session(), recording.session()];
    const unnamed = prepare('');
    first.sent(Buffer.concat([start('push'), SET_UP, prepare('store'), execute('store', 1)]));
    keeper.sent(Buffer.concat([start('keeper'), SET_UP, prepare('sweep'), execute('sweep', 1)]));
    for (const byte of Buffer.concat([start('push'), SET_UP, prepare('store'), execute('store', 2), unnamed])) second.sent(Buffer.of(byte));
    first.answered(Buffer.concat(['started', 'set up', 'prepared', 'stored'].map(answer)));
    assert.deepEqual(recording.take(), [{ statement: execute('store', 1), answer: answer('stored') }, { statement: execute('store', 2) }, { statement: unnamed }]);
    first.sent(Buffer.concat([prepare('lists', 'select queen.queues_limited_v2($1)'), execute('lists', 1), message('P', '\0set scope\0'), execute('lists', 2),
        execute('store', 1)]));
    assert.deepEqual(recording.take(), [{ statement: execute('store', 1) }]);
    assert.deepEqual(recording.preamble.map(({ statement }) => statement), [start('push'), SET_UP, prepare('store')]);
});

it('gives a set-up the process id of the session that repeats it', () => {
    const setUp = (pid) => message('Q', `select pg_backend_pid() <> ${pid} as pooled\0`);
    assert.deepEqual(withProcessId(setUp(99), 12345), setUp(12345));
    assert.deepEqual(withProcessId(execute('store', 99), 12345), execute('store', 99));
});

it('replaces the times that earlier answers have told, as a timestamp or in JSON, and no others', () => {
    const now = Date.now() * 1000, times = new Times();
    const timestamps = (...offsets) => Buffer.concat(offsets.map((offset) => {
        const bytes = Buffer.alloc(9, 8);
        bytes.writeBigInt64BE(BigInt(now + offset - Date.UTC(2000, 0) * 1000), 1);
        return bytes;
    }));
    times.learn(timestamps(1, 2), timestamps(101, 102));
    times.learn(Buffer.from(`{"atUs": ${now + 3}}`), Buffer.from(`{"atUs": ${now + 103}}`));
    times.learn(timestamps(4), timestamps(104, 105));
    assert.deepEqual(times.update(timestamps(3, 2, 4, 1)), timestamps(103, 102, 4, 101));
});

it('joins the dumps that are complete, and takes each once', () => {
    using directory = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'queen-dumps-'));
    const callgrind = new Callgrind(directory.path);
    const dump = (name, count, end = `totals: ${count}\n`) => (
        fs.writeFileSync(path.join(directory.path, `callgrind.${name}`), `events: Ir\nsummary: ${count}\nfn=main\n0 ${count}\n${end}`));
    dump('7.1', 1);
    dump('7.2', 20);
    dump('8.1', 300);
    dump('8.2', 4000, '');
    const { instructions, text } = callgrind.takeProfile([7, 8]);
    assert.equal(instructions, 321);
    assert.match(text, /\nsummary: 321\nfn=main\n0 1\nfn=main\n0 20\nfn=main\n0 300\ntotals: 321\n$/);
    dump('8.2', 4000);
    assert.equal(callgrind.takeProfile([7, 8]).instructions, 4000);
});

it("compares each part's cheapest round, divided among its requests", () => {
    const round = (clients, nginx, worker, PostgreSQL) => ({
        request: 'ack',
        clients,
        profiles: Object.fromEntries(Object.entries({ nginx, worker, flusher: 8, PostgreSQL }).map(([part, instructions]) => [part, { instructions }])),
    });
    const now = typicalCosts([round(4, 80, 900, 400), round(1, 30, 50, 200), round(4, 100, 72, 9000)]);
    const before = typicalCosts([round(1, 30, 21, 200), round(4, 40, 72, 800)]);
    assert.deepEqual(comparedCosts(now, before).map(({ load, parts }) => [load, ...parts.map((part) => [part.now, part.ratio])]), [
        ['ack, 4 at once', [20, 2], [20, 1], [100, 0.5]],
        ['ack, alone', [30, 1], [58, 2], [200, 1]],
    ]);
});

it('gives a process in lockstep all that was sent at once, and lets it run on afterwards', async (t) => {
    const counter = spawn('sh', ['-c', 'echo started; exec dd bs=4096 count=1 conv=sync status=none'], { stdio: ['pipe', 'pipe', 'inherit'] });
    t.after(() => counter.kill('SIGKILL'));
    const echo = spawn('cat', { stdio: ['pipe', 'pipe', 'inherit'] });
    t.after(() => echo.kill('SIGKILL'));
    await once(counter.stdout, 'data');
    const write = (text) => new Promise((resolve) => counter.stdin.write(text, resolve));
    const [firstRead] = await inLockstep([[echo.pid], [counter.pid]], () => ({
        sent: write('a').then(() => write('b')).then(() => write('c')),
        answers: once(counter.stdout, 'data'),
    }));
    assert.equal(firstRead.toString().replaceAll('\0', ''), 'abc');
    echo.stdin.write('thawed');
    assert.equal(String(await once(echo.stdout, 'data')), 'thawed');
});

it('takes a build directory or a source tree as the previous build, and refuses a name that can move', async () => {
    using tree = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'queen-tree-'));
    const build = path.join(tree.path, 'build');
    for (const [file, text] of [['build/bin/queen-worker', ''], ['tests/lib/instance.mjs', 'export const startInstance = () => "its own";']]) {
        fs.mkdirSync(path.dirname(path.join(tree.path, file)), { recursive: true });
        fs.writeFileSync(path.join(tree.path, file), text);
    }
    assert.deepEqual(await previousBuild(build), { env: { QUEEN_BUILD_DIR: build } });
    const { start: startInstance, env } = await previousBuild(tree.path);
    assert.deepEqual([startInstance(), env], ['its own', { QUEEN_BUILD_DIR: build }]);
    await assert.rejects(previousBuild('HEAD'), /QUEEN_BENCH_PREVIOUS=HEAD is neither/);
});

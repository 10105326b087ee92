// Arguments and variables of queenctl in the forms that word processors and scripts give them.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { SECRET, sign } from '../../lib/tokens.mjs';
import { finish } from './program.mjs';

describe('a typed value', { concurrency: 3 }, () => {
    const c = useQueen();
    /** @type {(args: string[], options?: object) => Promise<{ out: string, err: string }>} */
    const ctl = (args, options) => finish(c, args, options);

    it('of progress is a number if it is a percentage', async () => {
        const queue = await jobQueue(c.queen, ['x']);
        const [{ leaseId }] = (await c.queen.take(queue, ['x'], { consumerGroup: 'g', subscriptionMode: 'all' })).messages;
        const env = { QUEEN_JOB_QUEUE: queue, QUEEN_JOB_TRANSACTION_ID: 'x', QUEEN_JOB_LEASE_ID: leaseId };
        for (const [value, stored] of Object.entries({ '40%': 40, ' 41\u00a0%\r': 41, '4,5 %': 4.5, '.5%': 0.5, '07%': 7, '0%': 0, '\ufeff42': 42, '\ufeff[1]': [1],
            '1,000': '1,000', '007': '007', '40% done': '40% done', '%': '%', '"40%"': '40%' })) {
            await ctl(['jobs', 'progress', value], { env });
            assert.deepEqual((await jobRoutes(c.queen, queue).get('x')).json.progress, stored);
        }
    });

    it('is read despite spaces, dashes and line ends, if it is a number, time or keyword', async () => {
        const queue = await jobQueue(c.queen, ['x']);
        const { options } = JSON.parse((await ctl(['configure', queue, 'leaseTime=5\u00a0min\r', 'priority=−1', 'retryMode=later\r', 'rateLimit=9/m ', '--json'])).out);
        assert.deepEqual([options.leaseTime, options.priority, options.retryMode, options.rateLimit], [300, -1, 'later', { messages: 9, perSeconds: 60 }]);
        assert.equal(JSON.parse((await ctl(['jobs', queue, '--json', '--limit', '\ufeff5\r', '--state', 'ready\r'])).out).jobs.length, 1);
        assert.match((await ctl(['search', queue, '--text', 'x', '--from', '–1h', '--json'])).out, /"x"/);
        const schedule = JSON.parse((await ctl(['schedule', 'set', queue, 's', '--cron', '0 9 29 2 1–5', '--payload', '\ufeff"a–b"', '--json'])).out);
        assert.deepEqual([schedule.cron, schedule.payload], ['0 9 29 2 1-5', 'a–b']);
    });

    it('is refused with its cause if it is ambiguous or a mangled option', async () => {
        const queue = await jobQueue(c.queen, ['x']);
        /** @type {[string[], RegExp][]} */
        const cases = [[['queues', '--limit', '1,000'], /thousands separators/], [['queues', '--limit', '${N}'], /unexpanded variable/],
            [['queues', '--json\r'], /Windows line endings/], [['queues\u00a0--json'], /non-breaking space/],
            [['schedule', 'set', queue, 's', '--every', '1h', '--payload', '{“a”:1}'], /curly quote/],
            [['jobs', 'cancel', queue, 'x', '—dry-run', '--yes'], /typographic dash; write --dry-run/], [['push', queue, '–p', 'eu'], /write --partition/],
            [['work', queue, '–concurrency', '5', '--until-empty', '--', 'true'], /write --concurrency/]];
        for (const [args, cause] of cases) assert.match((await ctl(args, { code: 2 })).err, cause);
        assert.equal((await jobRoutes(c.queen, queue).get('x')).json.state, 'ready');
        await ctl(['configure', '--', '—yes', 'ttl=3600'], { warns: true });
    });

    it('keeps its bytes and gets a warning if it is a doubtful name', async () => {
        const queue = unique();
        /** @type {[string[], RegExp][]} */
        const cases = [[['push', `${queue}\r`], /queue name .* Windows line endings/], [['push', `${queue},b`], /not a list/], [['configure', `${queue}-`, 'leaseTime=5'], /empty variable/],
            [['push', queue, '-p', '${REGION}'], /--partition .* variable/], [['push', queue, '--id-prefix', '“a”'], /curly/], [['lag', queue, '-g', "'g'"], /quotes around/],
            [['configure', queue, 'task=$TASK'], /task .* variable/], [['schedule', 'set', queue, 'a\u200b', '--cron', '@yearly', '--payload', '1'], /key .* invisible/]];
        for (const [args, doubt] of cases) assert.match((await ctl(args, { input: '1', warns: true })).err, doubt);
        assert.equal((await c.queen.get(`/api/v1/resources/queues/${queue}%0D`)).json.name, `${queue}\r`);
        await ctl(['push', `${queue},b`], { input: '1' });
    });
});

describe('a typed token or URL', () => {
    const c = useQueen({ workers: 1, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET } });

    it('loses what a file leaves at its ends, and other faults are named without the value', async () => {
        const token = await sign({ role: 'admin' }), url = c.instance.url;
        await finish(c, ['queues'], { env: { QUEENCTL_TOKEN: `\ufeff${token}\r`, QUEENCTL_URL: `${url}/ \r` } });
        await finish(c, ['queues', '--token', `${token}\u00a0\n`, '--url', ` ${url}\r`]);
        for (const [value, doubt] of Object.entries({ [`"${token}"`]: /quotes/, [`Bearer ${token}`]: /the word Bearer/, '${TOKEN}': /variable/ })) {
            const { err } = await finish(c, ['queues'], { env: { QUEENCTL_TOKEN: value }, code: 4 });
            assert.match(err, doubt);
            assert.ok(!err.includes(token));
        }
    });

    it('of queenctl token may end with a carriage return, and a list of queues gets a warning', async () => {
        const { out, err } = await finish(c, ['token', '--role', 'read-only\r', '--ttl', '1h\r', '--queue', 'a,b'], { env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET }, warns: true });
        const claims = JSON.parse(Buffer.from(out.split('.')[1], 'base64url').toString());
        assert.deepEqual([claims.exp - claims.iat, claims.queues], [3600, ['a,b']]);
        assert.match(err, /--queue "a,b" has a comma/);
    });
});

// Random client programs must get the same answers from the latest release and from this build. See lib/differential/README.md.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { ADMITTED } from '../../lib/differential/admitted.mjs';
import { runProgram } from '../../lib/differential/lockstep.mjs';
import { report } from '../../lib/differential/report.mjs';
import { Search } from '../../lib/differential/search.mjs';
import { Side } from '../../lib/differential/side.mjs';
import { startInstance } from '../../lib/instance.mjs';
import { zeroDefaultRetryDelay } from '../../lib/internals/steady.mjs';
import { importRelease, RELEASES, skipWithout } from '../../lib/release.mjs';

const { QUEEN_TEST_PROGRAM, QUEEN_TEST_SEED, QUEEN_TEST_WALKS, QUEEN_TEST_STEPS } = process.env;
const release = RELEASES.at(-1);
const settingsOf = (entries) => Object.assign({}, ...entries.map(({ env }) => env));
const isChosenRun = Boolean(QUEEN_TEST_PROGRAM || QUEEN_TEST_SEED);

describe(`this build beside ${release}`, { skip: skipWithout(release, 'the differential test') }, () => {
    const sides = {};
    let unpatch;
    async function patchFor(entries) {
        await unpatch?.();
        sides.current.endings = entries.flatMap(({ ends = [] }) => ends);
        sides.current.rewordings = Object.assign({}, ...entries.map(({ rewords }) => rewords));
        unpatch = await sides.current.patch(entries.flatMap(({ patches = [] }) => patches));
    }
    before(async () => {
        const released = await importRelease(release);
        sides.released = await Side.start((options) => released.startInstance({ ...options, defaultPause: true }), { QUEEN_BUILD_DIR: '' });
        await zeroDefaultRetryDelay(sides.released.instance);
        sides.current = await Side.start(startInstance, settingsOf(ADMITTED));
        await patchFor(ADMITTED);
    });
    after(() => Promise.all(Object.values(sides).map((side) => side.stop())));

    async function withSettings(t, env) {
        const current = await sides.current.startHost(startInstance, env);
        t.after(() => current.stop());
        current.endings = sides.current.endings;
        current.rewordings = sides.current.rewordings;
        return { ...sides, current };
    }

    it('gives the same answers', async (t) => {
        const search = new Search(sides);
        const finding = await (QUEEN_TEST_PROGRAM
            ? search.check(JSON.parse(QUEEN_TEST_PROGRAM))
            : search.checkSeeds(Number(QUEEN_TEST_SEED ?? 1), Number(QUEEN_TEST_WALKS ?? 25), Number(QUEEN_TEST_STEPS ?? 40)));
        t.diagnostic(Object.entries(search.counts).map(([ending, count]) => `${ending}: ${count}`).join('; '));
        if (finding) assert.fail(report(finding));
        if (!isChosenRun) assert.ok(search.counts['agreed at every step'] > search.counts.programs / 2, 'most programs must be compared to their end');
    });

    describe('an admitted difference', { skip: isChosenRun && 'the run was chosen by a variable' }, () => {
        for (const entry of ADMITTED) {
            it(`still occurs: ${entry.changelog}`, async (t) => {
                const others = ADMITTED.filter((other) => other !== entry);
                const lacking = entry.env ? await withSettings(t, settingsOf(others)) : sides;
                await patchFor(others);
                const without = await runProgram(lacking, entry.example, { calmly: true }).finally(() => patchFor(ADMITTED));
                assert.deepEqual([without.steps, Boolean(without.difference)], [entry.example, true], "the example's last step must need the entry; if it no longer does, delete the entry");
                const { difference } = await runProgram(sides, entry.example, { calmly: true });
                assert.deepEqual(difference?.mismatches, undefined);
            });
        }
    });

    describe('the comparison', { skip: isChosenRun && 'the run was chosen by a variable' }, () => {
        const program = [{ do: 'push', items: [{ queue: 'q', id: 'm1' }] }, { do: 'pop', queue: 'q' }];

        /* Changes this build's answers that have a message. */
        function changeMessages(t, change) {
            const request = sides.current.request.bind(sides.current);
            t.mock.method(sides.current, 'request', async (...parameters) => {
                const answer = await request(...parameters);
                answer.body?.messages?.forEach((message) => change(message, answer));
                return answer;
            });
        }

        it('catches a changed broker, and prints a short program that repeats the difference', async (t) => {
            const changed = await withSettings(t, { ...settingsOf(ADMITTED), DEFAULT_SUBSCRIPTION_MODE: 'new' });
            const finding = await new Search(changed).checkSeeds(1, 20, 8);
            const printed = JSON.parse(/QUEEN_TEST_PROGRAM='([^']*)'/.exec(report(finding))[1]);
            assert.ok(printed.length <= 3, JSON.stringify(printed));
            assert.ok((await runProgram(changed, printed)).difference);
            assert.equal((await runProgram(sides, printed)).difference, undefined);
        });

        it('takes a new field or warning for no difference', async (t) => {
            changeMessages(t, (message, answer) => {
                message.colour = 'red';
                answer.warnings = 'a new warning';
            });
            assert.equal((await runProgram(sides, program)).difference, undefined);
        });

        it('takes a lost field for one', async (t) => {
            changeMessages(t, (message) => delete message.deliveryAttempt);
            const { difference } = await runProgram(sides, program);
            assert.deepEqual(difference.mismatches, [{ path: 'body.messages.0.deliveryAttempt', released: 1, current: undefined }]);
        });

        it('reports no difference that fails to recur', async (t) => {
            let changes = 2;
            changeMessages(t, (message) => changes-- > 0 && message.deliveryAttempt++);
            const search = new Search(sides);
            assert.equal(await search.check(program), undefined);
            assert.deepEqual(search.counts, { programs: 1, 'did not recur (pop: body.messages.deliveryAttempt)': 1 });
        });
    });
});

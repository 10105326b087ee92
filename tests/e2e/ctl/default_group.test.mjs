// What queenctl calls the group of the consumers that name none, for a person and for a script.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { jobQueue } from '../../lib/jobs.mjs';
import { QUEUE_MODE, useQueen } from '../../lib/queen.mjs';
import { fired, makeDue, NEVER, put, untilSchedule } from '../../lib/schedules.mjs';
import { finish } from './program.mjs';

const c = useQueen();
const onTerminal = async (command, code = 0) => (await finish(c, ['-qec', `queenctl ${command}`, '/dev/null'], { program: 'script', code, warns: true })).out;

async function assertPlain(command, code) {
    const out = await onTerminal(command, code);
    assert.match(out, /default.group/, command);
    assert.doesNotMatch(out, /QUEUE_MODE/, command);
}

describe('the default group in queenctl', () => {
    it('has that name on a terminal, and is selected by --default-group', async () => {
        const queue = await jobQueue(c.queen, ['dead']);
        await (await c.queen.take(queue, ['dead'])).ack([['dead', 'dlq', 'broke']]);
        await assertPlain(`work ${queue} --until-empty -- true`);
        await put(c.queen, queue, 's', { everySeconds: NEVER, payload: 1, overlap: 'skip' });
        await makeDue(c.instance, queue, 0);
        await fired(c.queen, queue, 's', 0);
        await makeDue(c.instance, queue, 1);
        await untilSchedule(c.queen, queue, 's', ({ skipped }) => skipped === 1);
        await assertPlain(`schedule show ${queue} s`);
        for (const command of ['why', 'lag', 'dlq list', 'dlq replay --all-groups --dry-run', 'search --transaction-id dead', 'pause --default-group', 'why', 'resume']) {
            await assertPlain(`${command} ${queue}`);
        }
        await c.queen.pop(queue, { consumerGroup: 'audit' });
        await assertPlain(`jobs ${queue}`, 2);
        await assertPlain(`work ${queue} -- true`, 2);
        assert.match(await onTerminal(`jobs ${queue} --default-group --group audit`, 2), /--group is given twice/);
        await assertPlain(`unsubscribe --default-group --yes ${queue}`);
        assert.deepEqual((await c.queen.get(`/api/v1/jobs/${queue}`)).json.consumerGroups, ['audit']);
    });

    it("keeps the API's name in JSON and in a table that goes to a pipe", async () => {
        const queue = await jobQueue(c.queen, ['x']);
        await c.queen.take(queue, ['x']);
        assert.ok((await finish(c, ['lag', queue])).out.includes(QUEUE_MODE));
        assert.ok((await onTerminal(`lag ${queue} --json`)).includes(QUEUE_MODE));
    });
});

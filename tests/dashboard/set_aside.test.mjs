// An operator unblocks a partition, and reads what has become of its messages.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { jobIds } from '../lib/jobs.mjs';
import { Batch, unique, until, useQueen } from '../lib/queen.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

const consumerGroup = 'billing', GROUP = { consumerGroup, subscriptionMode: 'all', batch: 10, leaseSeconds: 900 };
const ERROR = '<b>card</b> declined\n  at charge()';

describe('setting a message aside', () => {
    const c = useQueen(), ids = jobIds(10);
    let browser, ui;

    before(async () => {
        browser = await launch();
        ui = await Dashboard.open(browser, c.instance.url);
    });
    after(() => browser?.close());
    afterEach(() => ui.assertClean());

    async function filled(options = {}, pushed = ids) {
        const queue = unique();
        await c.queen.configure(queue, options);
        await c.queen.push(queue, pushed, 'p');
        return queue;
    }

    /* Pops ten at a time. It nacks only j4, and completes any batch without that. */
    function startConsumer(queue) {
        const consumer = { completed: [], failures: 0, running: true };
        consumer.ended = (async () => {
            while (consumer.running) {
                const answer = await c.queen.pop(queue, { ...GROUP, wait: true, timeout: 200 });
                if (answer.status !== 200) continue;
                const batch = new Batch(c.queen, answer.json), received = batch.messages.map(({ transactionId }) => transactionId);
                if (received.includes('j4')) consumer.failures += (await batch.ack([['j4', 'failed', ERROR]])).length;
                else if (await batch.complete()) consumer.completed.push(...received);
            }
        })();
        return consumer;
    }

    for (const page of ['queue', 'group']) {
        it(`takes the one that fails from the ${page}'s page, beside a running consumer`, async (t) => {
            const queue = await filled({ retryLimit: 1000, retryDelay: 300 }), consumer = startConsumer(queue);
            t.after(() => Object.assign(consumer, { running: false }).ended);
            await until(() => consumer.failures > 0, 'the consumer fails');
            await ui.visit(page, { queue, consumerGroup });
            await ui.press('Move to dead letters');
            // The dialog asks again if the consumer has leased the batch meanwhile.
            await until(async () => {
                await ui.sees(/skips j4 /, ui.dialog);
                await ui.sees('<b>card</b> declined', ui.dialog);
                const answer = ui.page.waitForResponse(/\/dlq\?/), asked = await ui.dialog.elementHandle();
                await ui.dialog.getByRole('button', { name: /move$/i }).click();
                await asked.waitForElementState('hidden');
                return (await answer).ok();
            }, 'the message is moved');
            await until(() => consumer.completed.length >= 9, 'the consumer goes on');
            const { messages } = (await c.queen.dlq({ queue })).json;
            assert.deepEqual([consumer.completed, messages.map((letter) => [letter.transactionId, letter.errorMessage])], [ids.filter((id) => id !== 'j4'), [['j4', ERROR]]]);
        });
    }

    it('says that the cause is unknown if the whole batch has failed, and shows the payload', async () => {
        const queue = await filled({ retryDelay: 900_000 }, []);
        await c.queen.pushItems(ids.map((id) => ({ queue, partition: 'p', transactionId: id, payload: `payload of ${id}` })));
        await (await c.queen.take(queue, ids.slice(0, 6), { ...GROUP, batch: 6 })).ack(ids.slice(0, 6).map((id) => [id, 'failed', 'j4 is invalid']));
        for (const page of ['group', 'queue']) {
            await ui.visit(page, { queue, consumerGroup });
            await ui.press('Move to dead letters');
            assert.match(await ui.dialog.innerText(), /The cause is unknown[^]*first of 6[^]*payload of j0[^]*Error of the batch\s+j4 is invalid/);
        }
        await ui.press('Show the batch', ui.dialog);
        await ui.dialog.getByRole('table').waitFor();
        assert.deepEqual(await ui.dialog.getByRole('link').allInnerTexts(), ids.slice(0, 6));
        await ui.press('Close');
        await ui.confirm('skips j0', 'Move', 'Moved 1 message');
        assert.equal((await c.queen.dlq({ queue })).json.messages[0].errorMessage, 'Moved by an operator');
    });

    it('tells errors of indented JSON apart, and purges only one of them', async () => {
        const queue = await filled({}, ['a', 'b']);
        for (const [id, path] of [['a', 'email'], ['b', 'total']]) {
            await (await c.queen.take(queue, [id], { ...GROUP, batch: 1 })).ack([[id, 'dlq', `Error: ${JSON.stringify([{ path }], null, 2)}`]]);
        }
        await c.instance.psql(`update queen.log_dlq set reason = 'Error: [' where reason like 'Error: [%'`); // as 2.0.0 has stored it
        await ui.visit('dead-letters', { queue });
        await ui.follow('Error: [{"path": "email"}]');
        await ui.press('Purge all');
        await ui.confirm('Purge 1 dead letter?', 'Purge', 'Purged 1 dead letter');
        assert.deepEqual(await ui.page.locator('main button:visible').allInnerTexts(), []);
    });

    it('leads from what needs attention to the group', async () => {
        const queue = await filled();
        await c.queen.take(queue, ids, GROUP);
        await c.queen.post(`/api/v1/consumer-groups/${consumerGroup}/queues/${queue}/pause`, {});
        await ui.visit('overview', { cause: 'group_paused' });
        await ui.page.locator('.finding', { hasText: queue }).getByRole('link', { name: `${queue}, group ${consumerGroup}` }).click();
        await ui.sees('This group is paused');
    });

    it('counts leased messages in a seek, and reports the final count', async () => {
        const many = jobIds(120), queue = await filled({}, many);
        await (await c.queen.take(queue, many.slice(0, 10), GROUP)).complete();
        const batch = await c.queen.take(queue, many.slice(10, 110), { ...GROUP, batch: 100 });
        await ui.visit('group', { queue, consumerGroup });
        await ui.press('Seek');
        await ui.dialog.getByLabel('Move to').selectOption('offset');
        await ui.type('Offset', '8');
        await ui.press('Preview');
        assert.equal(await ui.figure('Messages delivered again', ui.dialog).innerText(), '102');
        await batch.complete();
        await c.queen.take(queue, many.slice(110), GROUP);
        await ui.confirm('Messages delivered again', 'Seek', 'Skipped: 0. Delivered again: 112.');
    });

    it("shows each group's outcome, also behind the link of a cleared dead letter", async () => {
        const queue = await filled({}, ['a']);
        await (await c.queen.take(queue, ['a'], GROUP)).ack([['a', 'dlq', 'no']]);
        await c.queen.take(queue, ['a'], { ...GROUP, consumerGroup: 'mail' });
        await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`);
        await ui.visit('reason', { queue, reason: 'no' });
        await ui.follow('a');
        await ui.row('mail').waitFor();
        assert.deepEqual(await ui.page.locator('td[data-title=Progress]').allInnerTexts(), ['dead letter', 'skipped']);
    });

    it('calls a message skipped if every group has skipped it', async () => {
        const queue = await filled(), { partitionId } = await c.queen.take(queue, ids, GROUP);
        await c.queen.post(`/api/v1/consumer-groups/${consumerGroup}/queues/${queue}/seek`, { toEnd: true });
        await ui.visit('message', { partitionId, transactionId: 'j1' });
        assert.equal(await ui.figure('Status').innerText(), 'skipped');
    });

    it("opens a dead job's link after a clear, and after a failed replay", async () => {
        const queue = unique(), bury = async () => {
            const batch = new Batch(c.queen, (await c.queen.pop(queue)).json);
            await batch.ack([[batch.messages[0].transactionId, 'dlq', 'no']]);
        };
        await c.queen.configure(queue, { leaseScope: 'message' });
        await c.queen.push(queue, ['a']);
        await bury();
        for (const event of [
            () => c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`),
            () => c.queen.post('/api/v1/dlq/replay', { queue, onlyFailedGroup: true, keepId: false }).then(bury),
        ]) {
            await event();
            await ui.visit('reason', { queue, reason: 'no' });
            await ui.page.locator('td[data-title=Message] a').click();
            await ui.page.locator('.badge:text-is("dead"), [role=alert]').first().waitFor();
            assert.deepEqual(await ui.page.getByRole('alert').allInnerTexts(), []);
        }
    });

    it('finds a message that retries in order by its status, and by its pasted id', async () => {
        const queue = await filled(), batch = await c.queen.take(queue, ids, GROUP);
        await batch.ack([['j4', 'failed']]);
        for (const [page, query] of [['messages', { status: 'retrying' }], ['search', { transactionId: ` ${batch.messages[4].id} ` }]]) {
            await ui.visit(page, { queue, ...query });
            await ui.page.locator('tbody tr, .empty').first().waitFor();
            assert.deepEqual(await ui.page.locator('td[data-title=Message]').allInnerTexts(), ['j4']);
        }
    });
});

// Random conditions and messages, against a simple model.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fieldName, holds, listForm, partitionOf, pushItem, shownForm, someConditions, someMessage, somePartitionField, textForm } from '../../lib/model/where.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { random } from '../../lib/random.mjs';
import { copies, newQueue } from '../../lib/readers.mjs';
import { sized } from '../../lib/soak.mjs';

const READERS = 48, MESSAGES = 200;
const c = useQueen();

for (let seed = 1; seed <= sized(1, 6); seed++) {
    it(`each reader receives what the model selects, with the seed ${seed}`, async () => {
        const rng = random(seed);
        const source = await newQueue(c.queen), readers = [];
        while (readers.length < READERS) {
            const reader = { name: unique(), conditions: someConditions(rng), field: rng.chance(0.25) ? somePartitionField(rng) : undefined };
            const where = rng.chance(0.5) ? listForm(rng, reader.conditions) : JSON.stringify(textForm(rng, reader.conditions));
            const partitionBy = JSON.stringify(reader.field ? fieldName(reader.field) : null);
            const answer = await c.queen.post('/api/v1/configure', `{"queue":"${reader.name}","options":{"from":"${source}","where":${where},"partitionBy":${partitionBy}}}`);
            assert.deepEqual(answer.json.route?.from, [{ queue: source, where: shownForm(reader.conditions) }], `${where}: ${answer.text}`);
            readers.push(reader);
        }
        const messages = Array.from({ length: MESSAGES }, (_, i) => someMessage(rng, source, `t${i}`));
        const pushed = await c.queen.post('/api/v1/push', `{"items":[${messages.map(pushItem)}]}`);
        assert.equal(pushed.status, 201, pushed.text);

        let matches = 0;
        for (const { name, conditions, field } of readers) {
            const expected = messages.filter((message) => holds(conditions, message))
                .map((message) => [message.transactionId, (field && partitionOf(field, message)) ?? message.partition]);
            const received = (await copies(c.queen, name, source)).map((copy) => [copy.transactionId, copy.partition]);
            assert.deepEqual(received.sort(), expected.sort(), shownForm(conditions));
            matches += expected.length;
        }
        assert.ok(matches > MESSAGES && matches < READERS * MESSAGES / 2, `${matches} matches`);
    });
}

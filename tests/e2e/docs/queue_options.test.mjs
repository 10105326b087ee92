// The queue options in docs/queues.md and docs/openapi.yaml are the product's, with its defaults and ranges.
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import YAML from 'yaml';
import { optionRules, retryPauseMs } from '../../lib/internals/option_rules.mjs';
import { readPage } from '../../lib/markdown.mjs';
import { assertError, unique, useQueen } from '../../lib/queen.mjs';

const INT_MIN = -(2 ** 31);
const INT_MAX = 2 ** 31 - 1;

// The values outside a range that Queen MQ's libraries send, and what is stored for each.
const ADJUSTED = { leaseTime: { 0: 1 }, minPopWaitTime: { '-1': 0, 60001: 60000 } };

/* {low, high} of a numeric range, else undefined. */
function numbersOf(range) {
    if (range === 'any number') return { low: INT_MIN, high: INT_MAX };
    const match = /^(?:from (\d+)|(\d+) to (\d+))$/.exec(range.replaceAll(',', ''));
    return match ? { low: Number(match[1] ?? match[2]), high: Number(match[3] ?? INT_MAX) } : undefined;
}

/* [{name, min, max}] of a range such as "`messages` 1 to 10, `perSeconds` 1 to 5". */
function fieldsOf(range) {
    return [...range.replaceAll(',', '').matchAll(/`(\w+)` (\d+) to (\d+)/g)].map(([, name, min, max]) => ({ name, min: Number(min), max: Number(max) }));
}

/* The JSON schema of what configure accepts for one of optionRules(). */
function schemaOf({ option, type, low, high, choices, fields }) {
    const integer = (minimum, maximum) => ({ type: 'integer', minimum, maximum });
    switch (type) {
    case 'integer': return option === 'minPopWaitTime' ? { type, format: 'int32' } : integer(option === 'leaseTime' ? 0 : low, high);
    case 'string': return { type, maxLength: high, pattern: '^[^\\x00]*$' };
    case 'choice': return { type: 'string', enum: choices };
    case 'rate': return { type: 'object', required: fields.map((field) => field.name), additionalProperties: false,
        properties: Object.fromEntries(fields.map(({ name, min, max }) => [name, integer(min, max)])) };
    default: return { type };
    }
}

function readTable() {
    const section = readPage('docs/queues.md').split(/^## /m).find((text) => text.startsWith('Queue options\n'));
    return section.split('\n').filter((line) => /^\|(?! Option |-)/.test(line)).map((line) => {
        const [, option, value, mark, range, meaning] = /^\| `(\w+)` \| `(.+?)`( †)? \| (.+?) \| (.+) \|$/.exec(line) ?? assert.fail(`unreadable row: ${line}`);
        return { option, value: JSON.parse(value), unset: mark !== undefined, range, numbers: numbersOf(range), meaning };
    });
}

describe('the table of queue options', () => {
    const c = useQueen({ defaultPause: true });
    const rows = readTable();
    const documented = Object.fromEntries(rows.map((row) => [row.option, row.value]));
    const configure = (queue, options) => c.queen.post('/api/v1/configure', { queue, options, override: true });
    const stored = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json.options;

    describe('agrees with the database on', () => {
        let product;
        before(async () => {
            product = await optionRules(c.instance);
        });

        it('the names', () => assert.deepEqual(rows.map((row) => row.option).sort(), Object.keys(product).sort()));

        it('the defaults and numeric ranges', () => {
            for (const { option, value, unset, numbers } of rows) {
                const { type, defaultValue, unsetValue, low, high } = product[option];
                assert.deepEqual({ option, value, unset, numbers }, { option, value: defaultValue ?? unsetValue, unset: defaultValue === null,
                    numbers: type === 'integer' ? { low, high } : undefined });
            }
        });

        it('the options without effect, which come last', () => {
            assert.ok(rows.slice(rows.findIndex((row) => product[row.option].isUnused)).every((row) => product[row.option].isUnused));
            for (const { option, meaning } of rows) assert.equal(meaning.startsWith('No effect'), product[option].isUnused, option);
        });

        it('the schema in docs/openapi.yaml', () => {
            const { schemas } = YAML.parse(readPage('docs/openapi.yaml')).components;
            const described = Object.entries(schemas.QueueOptions.properties).filter(([option]) => !['sqs', 'from', 'where', 'partitionBy', 'start', 'dedupBy'].includes(option))
                .map(([option, schema]) => [option, schemas[schema.$ref?.split('/').at(-1)] ?? schema]);
            assert.deepEqual(Object.fromEntries(described), Object.fromEntries(Object.values(product).map((row) => [row.option, schemaOf(row)])));
        });
    });

    it('has the defaults of a new queue', async () => {
        const [configured, pushed] = [unique(), unique()];
        const defaults = Object.fromEntries(rows.filter((row) => !row.unset).map((row) => [row.option, row.value]));
        await c.queen.configure(configured);
        await c.queen.push(pushed, ['a']);
        assert.deepEqual(await stored(configured), defaults);
        assert.deepEqual(await stored(pushed), { ...defaults, leaseTime: 60, namespace: pushed });
    });

    it('has the values that apply while an option is unset', async () => {
        const settings = await c.instance.queenctl('config');
        const setting = (name) => new RegExp(`^QUEEN_DEFAULT_${name}=(\\S*)`, 'm').exec(settings)[1];
        assert.equal(documented.retryScope, setting('RETRY_SCOPE'));
        assert.equal(String(documented.maxDeliveries), setting('MAX_DELIVERIES'));
        assert.equal(await retryPauseMs(c.instance, { retryDelay: 500 }, 2), 500 * documented.retryBackoff);
        assert.equal(await retryPauseMs(c.instance, { retryDelay: 1000, retryBackoff: 100 }, 9), documented.retryDelayMax);
    });

    for (const { option, range, numbers } of rows) {
        it(`${option}: ${range}`, async () => {
            const queue = unique();
            const accepts = async (value, result = value) => {
                const answer = await configure(queue, { [option]: value });
                assert.equal(answer.status, 200, answer.text);
                assert.deepEqual((await stored(queue))[option], result);
                return answer.headers['queen-warning'] ?? '';
            };
            const refuses = async (value) => {
                const earlier = await stored(queue);
                const answer = await configure(queue, { [option]: value });
                assertError(answer, 400, new RegExp(option));
                assert.deepEqual(await stored(queue), earlier);
            };
            const words = [...range.matchAll(/`"(\w+)"`/g)].map((match) => match[1]);
            const length = /^up to (\d+) bytes$/.exec(range);

            if (numbers) {
                for (const [end, beyond, warning] of [[numbers.low, numbers.low - 1, /raised to the minimum/], [numbers.high, numbers.high + 1, /lowered to the maximum/]]) {
                    await accepts(end);
                    if (ADJUSTED[option]?.[beyond] === end) assert.match(await accepts(beyond, end), warning);
                    else await refuses(beyond);
                }
                if (option === 'leaseTime') await refuses(-1);
                await refuses(numbers.low + 0.5);
            } else if (range === 'boolean') {
                await accepts(true);
                await accepts(false);
                await refuses('maybe');
            } else if (fieldsOf(range).length > 0) {
                const fields = fieldsOf(range);
                const lowest = Object.fromEntries(fields.map(({ name, min }) => [name, min]));
                await accepts(lowest);
                for (const { name, min, max } of fields) {
                    await accepts({ ...lowest, [name]: max });
                    for (const beyond of [min - 1, max + 1]) await refuses({ ...lowest, [name]: beyond });
                }
            } else if (length) {
                await accepts('Az0._-'.padEnd(Number(length[1]), 'x'));
                await refuses('x'.repeat(Number(length[1]) + 1));
                await accepts('a b');
            } else if (range === 'empty') {
                await accepts('');
                await refuses('lake');
            } else {
                for (const word of words) await accepts(word);
                await refuses('other');
                // The refusal lists every word that the product takes.
                const { error } = (await configure(queue, { [option]: 'other' })).json;
                assert.deepEqual([...error.split(', found')[0].matchAll(/"(\w+)"/g)].map((match) => match[1]), words);
            }
        });
    }
});

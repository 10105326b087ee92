// If-Match and If-None-Match on writes of one key, through nginx; and the audit lines of deletes.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { expireKey } from '../../lib/internals/kv.mjs';
import { assertError, unique, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const c = useQueen();
const read = async (key) => (await c.queen.get(`/api/v1/kv/tags/${key}`)).json.value;
const put = (key, value, headers, more) =>
    c.queen.request('PUT', `/api/v1/kv/tags/${key}`, { headers, body: JSON.stringify({ value, forever: true, ...more }) });
const remove = (key, headers) => c.queen.request('DELETE', `/api/v1/kv/tags/${key}`, { headers });
const ifMatch = (tags) => ({ 'If-Match': tags });

async function existing() {
    const key = unique();
    return { key, version: (await put(key, 'first')).json.version };
}

describe('If-Match', () => {
    for (const tags of ['"V"', 'W/"V"', '*', '"x,y", "0" ,W/"V"', 'V']) {
        it(`${tags} lets a write and a delete through`, async () => {
            const { key, version } = await existing();
            const written = await put(key, 'second', ifMatch(tags.replace('V', version)));
            assert.deepEqual([written.status, written.json.applied, written.headers.etag], [200, true, `"${written.json.version}"`]);
            assert.equal(await read(key), 'second');
            const deleted = await remove(key, ifMatch(tags.replace('V', written.json.version)));
            assert.deepEqual([deleted.status, await read(key)], [200, undefined]);
        });
    }

    it('answers 412 with the current ETag for any other tag', async () => {
        const { key, version: old } = await existing();
        const { etag } = (await put(key, 'second')).headers;
        for (const tags of [`"${old}"`, `W/"${old}", "0"`, '"*"', '""', `"x,${etag.slice(1, -1)},y"`, `"0${etag.slice(1)}`, `"${'9'.repeat(900)}"`]) {
            for (const answer of [await put(key, 'third', ifMatch(tags)), await remove(key, ifMatch(tags))]) {
                assertError(answer, 412, /precondition_failed/);
                assert.equal(answer.headers.etag, etag);
            }
        }
        assert.equal(await read(key), 'second');
    });

    it('answers 412 for a missing or expired key', async () => {
        const { key, version } = await existing();
        await expireKey(c.instance, 'tags', key);
        for (const name of [key, unique()]) {
            for (const tags of ['*', '"0"', `"${version}"`]) {
                for (const answer of [await put(name, 1, ifMatch(tags)), await remove(name, ifMatch(tags))]) {
                    assert.deepEqual([answer.status, answer.headers.etag], [412, undefined]);
                }
            }
            assert.equal(await read(name), undefined);
        }
    });

    it('is decided before expect, and both must hold', async () => {
        const { key, version } = await existing();
        assert.equal((await put(key, 1, ifMatch('"0"'), { expect: version })).status, 412);
        const lost = await put(key, 1, ifMatch(`"${version}"`), { expect: version + 1 });
        assert.deepEqual([lost.status, lost.json.reason, await read(key)], [200, 'version', 'first']);
    });

    it('lets one of many writers win, also in shared commits', async () => {
        const keys = await Promise.all([1, 2, 3, 4].map(existing));
        await Promise.all(keys.map(async ({ key, version }) => {
            const statuses = (await Promise.all([0, 1, 2, 3, 4, 5].map((n) => put(key, n, ifMatch(`"${version}"`))))).map((answer) => answer.status);
            assert.deepEqual([...statuses].sort(), [200, 412, 412, 412, 412, 412]);
            assert.equal(await read(key), statuses.indexOf(200));
        }));
    });

    it('is refused if it is malformed or sent with a batch or transaction that writes; reads ignore it', async () => {
        const { key } = await existing();
        for (const tags of ['"1', 'W/', 'abc', ',', '"1"2']) assert.equal((await put(key, 1, ifMatch(tags))).json.reason, 'kv_bad_condition', tags);
        const batch = (op) => c.queen.post('/api/v1/kv', [{ op, ns: 'tags', key }], { headers: ifMatch('"0"') });
        assert.equal((await batch('delete')).json.reason, 'kv_bad_condition');
        assert.equal((await batch('get')).status, 200);
        const transaction = (op) => c.queen.post('/api/v1/transaction', { operations: [], kv: [{ op, ns: 'tags', key }] }, { headers: ifMatch('"0"') });
        assertError(await transaction('delete'), 400, /kv_bad_condition/);
        assert.equal((await transaction('get')).json.success, true);
        assert.equal((await c.queen.get(`/api/v1/kv/tags/${key}`, { headers: ifMatch('"0"') })).json.value, 'first');
    });
});

it('If-None-Match writes only what is absent or has another version', async () => {
    const key = unique();
    const { status, headers: { etag } } = await put(key, 1, { 'If-None-Match': '*' });
    assert.equal(status, 200);
    for (const tags of ['*', etag]) assert.equal((await put(key, 2, { 'If-None-Match': tags, ...ifMatch(etag) })).status, 412);
    assert.equal(await read(key), 1);
    assert.equal((await put(key, 3, { 'If-None-Match': '"0"' })).json.applied, true);
});

it('each deleted key has an audit line, and a delete without effect has none', async () => {
    const [a, b, kept] = await Promise.all([1, 2, 3].map(existing));
    const absent = unique();
    await remove(a.key);
    await remove(kept.key, ifMatch('"0"'));
    await c.queen.post('/api/v1/kv', [{ op: 'delete', key: kept.key, expect: 0 }, { op: 'delete', key: absent, expect: 0 }, { op: 'delete', key: b.key }]
        .map((op) => ({ ns: 'tags', ...op })));
    await quiet(c.instance);
    const lines = c.instance.log('worker').split('\n').filter((line) => /kv\.delete outcome="done" count="1" .*namespace="tags"/.test(line));
    assert.deepEqual([a.key, b.key, kept.key, absent].map((key) => lines.filter((line) => line.includes(`key="${key}"`)).length), [1, 1, 0, 0]);
});

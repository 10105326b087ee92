// sql/ holds only what the programs and the users call, and sql/schema.sql shows today's tables.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { openCatalog } from '../sql/catalog.mjs';
import { readNotes, renderSchema, SCHEMA_FILE } from '../sql/schema.mjs';
import { callsInSql, namedInC, namedInSql, readAll } from './lib/sql_names.mjs';

const called = namedInC(readAll('app', /\.[ch]$/));

describe('the schema', () => {
    let catalog, functions;

    before(async () => {
        catalog = await openCatalog();
        // Triggers, defaults, constraints, indexes and views record the functions that they use.
        functions = await catalog.rows(`select proname as name, prosrc as body, pronargs as most, pronargs - pronargdefaults as least,
                exists (select from pg_depend where refclassid = 'pg_proc'::regclass and refobjid = p.oid) as attached
            from pg_proc p where pronamespace = 'queen'::regnamespace`);
    });
    after(() => catalog?.close());

    it('is shown by sql/schema.sql', async () => {
        const text = fs.readFileSync(SCHEMA_FILE, 'utf8');
        assert.equal(text, await renderSchema(catalog, text), 'run make schema');
    });

    it('has a subject and a comment for each table', () => {
        const notes = [...readNotes(fs.readFileSync(SCHEMA_FILE, 'utf8'))];
        assert.deepEqual(notes.filter(([, { subject, comment }]) => comment.length === 0 || subject.startsWith('New:')).map(([name]) => name), []);
    });

    it('keeps the signatures of queen.push and queen.push_as, because grants and views name them', async () => {
        const shared = 'queue text, partition text, payload anycompatible, transaction_id text DEFAULT NULL::text, '
            + 'delay_seconds double precision DEFAULT NULL::double precision, deliver_at timestamp with time zone DEFAULT NULL::timestamp with time zone';
        const rows = await catalog.rows(`select format('%s(%s) %s', proname, pg_get_function_arguments(oid), pg_get_function_result(oid)) as signature
            from pg_proc where pronamespace = 'queen'::regnamespace and proname in ('push', 'push_as') order by proname`);
        assert.deepEqual(rows.map((row) => row.signature), [`push(${shared}) uuid`, `push_as(tenant uuid, ${shared}) uuid`]);
    });

    it('has only functions that something reaches', () => {
        const published = ['docs', 'deploy', 'nginx'].map((folder) => readAll(folder, /(?<!changelog|architecture|development)\.(md|json|ya?ml|js|sh)$/));
        const reached = new Set([...called, ...published.join('\n').match(/(?<=queen\.)\w+/g), ...functions.filter((f) => f.attached).map((f) => f.name)]);
        for (const name of reached) {
            for (const f of functions.filter((each) => each.name === name)) namedInSql(f.body).forEach((callee) => reached.add(callee));
        }
        assert.deepEqual(functions.map((f) => f.name).filter((name) => !reached.has(name)).sort(), [], 'remove these functions and their tests');
    });

    it('accepts the calls of its functions', () => {
        const calls = functions.flatMap((f) => callsInSql(f.body));
        assert.ok(calls.length > functions.length);
        assert.deepEqual(calls.filter(({ name, count }) => functions.some((f) => f.name === name && (count < f.least || count > f.most))), []);
    });

    it('has every function that something calls', () => {
        const defined = new Set(functions.map((f) => f.name));
        const wanted = new Set([...called, ...functions.flatMap((f) => namedInSql(f.body))]);
        assert.deepEqual([...wanted].filter((name) => /_v\d+$/.test(name) && !defined.has(name)), []);
    });
});

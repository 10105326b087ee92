// Queen's SQL works where OpenSSL refuses MD5, and in sessions whose settings it does not choose.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { openCatalog } from '../sql/catalog.mjs';
import { readAll } from './lib/sql_names.mjs';

const MD5_CALL = /\bmd5\s*\(/i;
/* A string that continues on the next line keeps its form. */
const COMMENT_NAME_OR_STRING = /--.*|"[^"\n]*"|\be'(?:[^'\\]|\\[^]|''|'\n *')*'|'(?:[^']|'')*'/gi;

let catalog, functions;
before(async () => {
    catalog = await openCatalog();
    functions = await catalog.rows("select proname as name, prosrc as text from pg_proc where pronamespace = 'queen'::regnamespace");
});
after(() => catalog?.close());

const namesOf = (objects, wanted) => objects.filter(({ text }) => wanted(text)).map(({ name }) => name).sort();

it('no function, index, default or constraint calls md5()', async () => {
    const ofTables = await catalog.rows(`select name, text from (
            select indrelid as relation, indexrelid::regclass::text as name, pg_get_indexdef(indexrelid) as text from pg_index
            union all select adrelid, adrelid::regclass::text, pg_get_expr(adbin, adrelid) from pg_attrdef
            union all select conrelid, conname, pg_get_constraintdef(oid) from pg_constraint) as objects
        join pg_class on oid = relation where relnamespace = 'queen'::regnamespace`);
    assert.ok(ofTables.length > 100);
    assert.deepEqual(namesOf([...functions, ...ofTables], (text) => MD5_CALL.test(text)), []);
});

it('no program or script sends md5()', () => {
    const lines = `${readAll('app', /\.[ch]$/)}\n${readAll('deploy', /\.(sh|json|yml)$/)}`.split('\n');
    assert.deepEqual(lines.filter((line) => MD5_CALL.test(line)), []);
});

it("a string with a backslash has the form e'...', which standard_conforming_strings does not change", () => {
    const isPlain = (token) => token.startsWith("'") && token.includes('\\');
    assert.deepEqual(namesOf(functions, (text) => text.match(COMMENT_NAME_OR_STRING)?.some(isPlain)), []);
});

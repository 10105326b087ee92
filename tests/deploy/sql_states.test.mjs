// sql/README.md lists Queen's own SQLSTATEs, and the functions that raise each. app/pg/sqlstate.h names them for C.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { checkout } from '../lib/instance.mjs';
import { readAll } from './lib/sql_names.mjs';

const OWN = '(?:Q[A-Z0-9]{4}|\\d\\d[IQR]\\d\\d)';
const RAISED = new RegExp(`(?<=(?:errcode\\s*=(?:\\s*case [^;]*)?|raise\\s+(?:exception\\s+)?sqlstate)\\s*')${OWN}(?=')`, 'g');

const read = (...names) => fs.readFileSync(path.join(checkout, ...names), 'utf8');
const distinct = (values) => [...new Set(values)].sort();
const section = /^## SQLSTATEs[^]*?^## /m.exec(read('sql/README.md'))[0];
const rows = section.split('\n').filter((line) => new RegExp(`^\\| ${OWN} `).test(line)).map((line) => {
    const [, code, , raisers] = line.split('|').map((cell) => cell.trim());
    return { code, raisers: raisers.match(/(?<=`)[\w/]+(?=`)/g) };
});

test('the table has one row for each code that SQL or a program names', () => {
    const inSql = readAll('sql', /\.sql$/).match(new RegExp(`(?<=')${OWN}(?=')`, 'g'));
    const inC = readAll('app', /\.[ch]$/).match(new RegExp(`(?<=["'])${OWN}(?=["'])`, 'g')).filter((word) => /\d/.test(word));
    assert.deepEqual(rows.map(({ code }) => code).sort(), distinct([...inSql, ...inC]));
});

test('each row names the functions that raise its code, or their folder', () => {
    const files = fs.readdirSync(path.join(checkout, 'sql/functions'), { recursive: true }).filter((file) => file.endsWith('.sql'));
    const raised = files.flatMap((file) => (read('sql/functions', file).match(RAISED) ?? []).map((code) => {
        const folder = `${path.dirname(file)}/`;
        const listsFolder = rows.some((row) => row.code === code && row.raisers.includes(folder));
        return `${code} ${listsFolder ? folder : path.basename(file, '.sql')}`;
    }));
    assert.deepEqual(distinct(rows.flatMap(({ code, raisers }) => raisers.map((name) => `${code} ${name}`))), distinct(raised));
});

test('C spells each code once, in pg/sqlstate.h, and uses each name', () => {
    const code = new RegExp(`\\b(?:${rows.map((row) => row.code).join('|')})\\b`, 'g');
    const others = fs.readdirSync(path.join(checkout, 'app'), { recursive: true }).filter((file) => /\.[ch]$/.test(file) && file !== 'pg/sqlstate.h');
    assert.deepEqual(others.flatMap((file) => (read('app', file).match(code) ?? []).map((bare) => `${file}: ${bare}`)), []);
    const header = read('app/pg/sqlstate.h');
    assert.deepEqual(header.match(code).sort(), distinct(header.match(code)));
    const used = readAll('app', /\.c$/).match(/\bSQLSTATE_\w+/g);
    assert.deepEqual(header.match(/\bSQLSTATE_\w+/g).filter((name) => !used.includes(name)), []);
});

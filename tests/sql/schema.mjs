// node tests/sql/schema.mjs: rewrites sql/schema.sql from a migrated database.
// The definitions come from the catalog. The subjects, the order and the comments come from the file itself.
import fs from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { checkout } from '../lib/instance.mjs';
import { openCatalog } from './catalog.mjs';

export const SCHEMA_FILE = path.join(checkout, 'sql/schema.sql');

const HEADER = `-- Today's tables, for reading. Nothing applies this file: queenctl migrate builds the schema from migrations/.
-- \`make schema\` rewrites the definitions. It keeps the subjects, the order and the comments, so edit those here.
-- Storage parameters are left out. README.md explains the terms, the invariants and the lock order.
`;
const NEW_SUBJECT = 'New: move these to their subjects';
const COMMENT_COLUMN_MAX = 56;

/** @typedef {{ name: string, head: string, members: { name?: string, text: string }[], following: string[] }} Definition */
/** @typedef {{ subject: string, comment: string[], columns: Map<string, string> }} Notes */

// NOT NULL is read from the column, because PostgreSQL 18 lists it among the constraints too.
const DEFINITIONS = `
    select c.relname as name,
           format(case when c.relkind = 'c' then 'create type queen.%I as' when c.relkind = 'S' then 'create sequence queen.%I'
                       when c.relpersistence = 'u' then 'create unlogged table queen.%I' else 'create table queen.%I' end, c.relname) as head,
           array(select json_build_object('name', a.attname, 'text', concat_ws(' ', quote_ident(a.attname), format_type(a.atttypid, a.atttypmod),
                     (select 'collate ' || quote_ident(l.collname) from pg_collation l where l.oid = a.attcollation and l.collname <> 'default'),
                     case when a.attnotnull then 'not null' end,
                     (select format(case a.attgenerated when '' then 'default %s' else 'generated always as (%s) stored' end,
                                    pg_get_expr(d.adbin, d.adrelid, true))
                      from pg_attrdef d where d.adrelid = c.oid and d.adnum = a.attnum)))
                 from pg_attribute a where a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped and c.relkind <> 'S' order by a.attnum)
           || array(select json_build_object('text', pg_get_constraintdef(k.oid, true))
                    from pg_constraint k where k.conrelid = c.oid and k.contype in ('p', 'u', 'f', 'c', 'x')
                    order by strpos('pufcx', k.contype::text), k.conname) as members,
           array(select pg_get_indexdef(i.indexrelid, 0, true) from pg_index i join pg_class x on x.oid = i.indexrelid
                 where i.indrelid = c.oid and not exists (select from pg_constraint k where k.conindid = x.oid and k.conrelid = c.oid)
                 order by x.relname)
           || array(select pg_get_triggerdef(t.oid, true) from pg_trigger t where t.tgrelid = c.oid and not t.tgisinternal order by t.tgname) as following
    from pg_class c
    where c.relnamespace = 'queen'::regnamespace
      and (c.relkind in ('r', 'p', 'c')
           or c.relkind = 'S' and not exists (select from pg_depend d where d.classid = 'pg_class'::regclass and d.objid = c.oid and d.deptype = 'a'))
    order by c.relname`;

/** Spells PostgreSQL's text as the migrations do. @param {string} text */
function tidy(text) {
    return text.replace(/'(?:[^']|'')*'|"[^"]*"|[^'"]+/g, (part) => (/^['"]/.test(part) ? part : part.toLowerCase()))
        .replaceAll('timestamp with time zone', 'timestamptz').replace(/\binteger\b/g, 'int').replace(' using btree', '')
        .replace(/'(-?\d+)'::(int|bigint)\b/g, '$1').replace(/'::(text\[\]|text|uuid|timestamptz|regclass)/g, "'")
        .replaceAll("'\n'", "e'\\n'").replaceAll("' \t\r'", "e' \\t\\r'");
}

/** The notes on each table, type and sequence, in the file's order. @param {string} text @returns {Map<string, Notes>} */
export function readNotes(text) {
    const notes = new Map();
    let subject = NEW_SUBJECT, comment = [], columns = new Map();
    for (const line of text.split('\n')) {
        const name = /^create (?:unlogged table|table|type|sequence) queen\.(\w+)/.exec(line)?.[1];
        const column = /^ {4}"?(\w+).*? {2}-- (.+)/.exec(line);
        if (name) notes.set(name, { subject, comment, columns: (columns = new Map()) });
        if (column) columns.set(column[1], column[2]);
        const title = /^-- == (.+) ==$/.exec(line)?.[1];
        subject = title ?? subject;
        comment = line.startsWith('--') && !title ? [...comment, line] : [];
    }
    return notes;
}

/** @param {Definition} definition @param {Notes} notes */
function renderDefinition({ head, members, following }, { comment, columns }) {
    const rows = members.map(({ name, text }, i) => ({ code: `    ${tidy(text)}${i < members.length - 1 ? ',' : ''}`, note: columns.get(name) }));
    const width = Math.max(0, ...rows.filter(({ code, note }) => note && code.length <= COMMENT_COLUMN_MAX).map(({ code }) => code.length));
    const body = rows.map(({ code, note }) => (note ? `${code.padEnd(width)}  -- ${note}` : code));
    return [...comment, ...(body.length > 0 ? [`${head} (`, ...body, ');'] : [`${head};`]), ...following.map((text) => `${tidy(text)};`)].join('\n');
}

/** @param {import('./catalog.mjs').Catalog} catalog @param {string} earlier the file's text @returns {Promise<string>} its new text */
export async function renderSchema(catalog, earlier) {
    const definitions = new Map((await catalog.rows(DEFINITIONS)).map((definition) => [definition.name, definition]));
    const notes = readNotes(earlier);
    const blocks = [];
    let subject;
    for (const name of new Set([...notes.keys(), ...definitions.keys()])) {
        if (!definitions.has(name)) continue;
        const own = notes.get(name) ?? { subject: NEW_SUBJECT, comment: [], columns: new Map() };
        if (own.subject !== subject) blocks.push(`\n-- == ${subject = own.subject} ==`);
        blocks.push(renderDefinition(definitions.get(name), own));
    }
    return `${HEADER}\n${blocks.join('\n\n')}\n`;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
    const catalog = await openCatalog();
    try {
        fs.writeFileSync(SCHEMA_FILE, await renderSchema(catalog, fs.readFileSync(SCHEMA_FILE, 'utf8')));
    } finally {
        await catalog.close();
    }
}

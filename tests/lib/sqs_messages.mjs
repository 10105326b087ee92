// SQS's message attributes and digests, and its XML, as a client reads them.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';

export const md5 = (bytes) => createHash('md5').update(bytes).digest('hex');

export const stringAttribute = (StringValue, DataType = 'String') => ({ DataType, StringValue });
export const binaryAttribute = (bytes, DataType = 'Binary') => ({ DataType, BinaryValue: Buffer.from(bytes).toString('base64') });

export function attributesMd5(attributes) {
    const sized = (value) => {
        const bytes = Buffer.from(value), size = Buffer.alloc(4);
        size.writeUInt32BE(bytes.length);
        return [size, bytes];
    };
    return md5(Buffer.concat(Object.keys(attributes).sort().flatMap((name) => {
        const { DataType, StringValue, BinaryValue } = attributes[name], binary = BinaryValue !== undefined;
        return [...sized(name), ...sized(DataType), Buffer.of(binary ? 2 : 1), ...sized(binary ? Buffer.from(BinaryValue, 'base64') : StringValue)];
    })));
}

const ENTITIES = { '&amp;': '&', '&lt;': '<', '&gt;': '>', '&#xD;': '\r' };
const REPEATED = /^(Message|Attribute|MessageAttribute|Tag|\w+Result(Error)?Entry)$/;

/* Fails unless the text is well-formed. An element becomes its text or an object. One that SQS may repeat, or that is repeated, becomes an array. */
export function parseXml(xml) {
    assert.doesNotMatch(xml, /[^\t\n\x20-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/u, 'a character that a parser refuses or changes');
    const open = [{ members: {} }];
    for (const [token, end, name, empty] of xml.replace(/^<\?xml .*?\?>/, '').matchAll(/<(\/?)(\w+)(?: xmlns="[^"]*")?(\/?)>|<|[^<]+/g)) {
        if (name === undefined) {
            assert.doesNotMatch(token, /<|]]>|&(?!amp;|lt;|gt;|#xD;)/);
            open.at(-1).text = token.replace(/&[^;]+;/g, (entity) => ENTITIES[entity]);
            continue;
        }
        if (!end) open.push({ name, members: {}, text: '' });
        if (!end && !empty) continue;
        const closed = open.pop(), { members } = open.at(-1), nested = Object.keys(closed.members).length > 0, value = nested ? closed.members : closed.text;
        assert.equal(closed.name, name);
        members[name] = name in members || (nested && REPEATED.test(name)) ? [members[name] ?? [], value].flat() : value;
    }
    assert.equal(open.length, 1);
    return open[0].members;
}

/* The repeated elements of a map, as an object. */
export const xmlMap = (elements = []) => Object.fromEntries(elements.map(({ Name, Key, Value }) => [Name ?? Key, Value]));

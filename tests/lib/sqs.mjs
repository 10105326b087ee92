// A client of the SQS endpoint over plain HTTP, in both encodings.
import assert from 'node:assert/strict';
import { unique, useQueen } from './queen.mjs';

const SIGNATURE = 'AWS4-HMAC-SHA256 Credential=key/20260101/us-east-1/sqs/aws4_request, SignedHeaders=host, Signature=0';
/* The names that a form gives to the elements of lists and maps. */
const ELEMENTS = {
    AttributeNames: 'AttributeName', MessageAttributeNames: 'MessageAttributeName', MessageSystemAttributeNames: 'MessageSystemAttributeName', TagKeys: 'TagKey',
    Attributes: 'Attribute', MessageAttributes: 'MessageAttribute', MessageSystemAttributes: 'MessageSystemAttribute', Tags: 'Tag', tags: 'Tag',
};

function* formPairs(action, prefix, object) {
    const pairs = (name, value) => (typeof value === 'object' ? formPairs(action, `${name}.`, value) : [[name, value]]);
    for (const [member, value] of Object.entries(object)) {
        const name = prefix + (member === 'Entries' ? `${action}RequestEntry` : ELEMENTS[member] ?? member);
        if (value === undefined || value === null) continue;
        if (typeof value !== 'object') yield [name, value];
        else if (Array.isArray(value)) for (const [i, element] of value.entries()) yield* pairs(`${name}.${i + 1}`, element);
        else {
            for (const [i, [key, element]] of Object.entries(value).entries()) {
                yield [`${name}.${i + 1}.${name === 'Tag' ? 'Key' : 'Name'}`, key];
                yield* pairs(`${name}.${i + 1}.Value`, element);
            }
        }
    }
}

export const formOf = (action, input) => new URLSearchParams([['Action', action], ['Version', '2012-11-05'], ...formPairs(action, '', input)]).toString();

export class Sqs {
    /* queen: a client of tests/lib/queen.mjs. defaults: options for every call. */
    constructor(queen, defaults = {}) {
        this.queen = queen;
        this.defaults = defaults;
    }

    /* The same client with more default options, such as a token. */
    with(defaults) {
        return new Sqs(this.queen, { ...this.defaults, ...defaults });
    }

    url(name) {
        return `${this.queen.url.origin}/000000000000/${encodeURIComponent(name)}`;
    }

    /* input: an object, or the body itself. options: token, encoding ('json' or 'query'), headers, path, signal.
     * Gives json only in the JSON encoding. code is an error's name in the encoding used, such as QueueDoesNotExist. */
    async call(action, input = {}, options = {}) {
        const { token, encoding = 'json', headers, path = '/', signal } = { ...this.defaults, ...options };
        const form = encoding === 'query';
        const encode = () => (form ? formOf(action, input) : JSON.stringify(input));
        const answer = await this.queen.request('POST', path, {
            signal,
            body: typeof input === 'string' || Buffer.isBuffer(input) ? input : encode(),
            headers: {
                Authorization: SIGNATURE,
                ...(form ? { 'Content-Type': 'application/x-www-form-urlencoded' } : { 'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': `AmazonSQS.${action}` }),
                ...(token && { 'X-Amz-Security-Token': token }),
                ...headers,
            },
        });
        const { status, text } = answer, json = form ? undefined : answer.json;
        const code = form ? /<Error>.*?<Code>(.*?)<\/Code>/s.exec(text)?.[1] : json.__type?.split('#')[1];
        return { status, headers: answer.headers, json, text, code };
    }

    /* Asserts 200, and gives the JSON, or the XML as text. */
    async ok(action, input, options) {
        const answer = await this.call(action, input, options);
        assert.equal(answer.status, 200, `${action}: ${answer.text.slice(0, 500)}`);
        return answer.json ?? answer.text;
    }

    /* Creates a queue with a new name, and gives {name, QueueUrl}. */
    async create(Attributes = {}) {
        const name = unique('sqs') + (Attributes.FifoQueue === 'true' ? '.fifo' : '');
        const { QueueUrl } = await this.ok('CreateQueue', { QueueName: name, Attributes }, { encoding: 'json' });
        return { name, QueueUrl };
    }
}

/* Gives {instance, queen, sqs} once the tests run. settings: those of startInstance(); without them, the pool lends an instance. */
export function useSqs(settings) {
    const context = useQueen({ shared: !settings && process.env.QUEEN_TEST_LENT === 'sqs', ...settings, env: { QUEEN_SQS: 'true', ...settings?.env } });
    return Object.defineProperty(context, 'sqs', { get: () => new Sqs(context.queen) });
}

/* How many requests for this action the host has counted with this status. */
export async function answersOf(queen, action, status, longPoll = false) {
    const sample = `queen_http_route_requests_total{method="POST",route="/sqs/${action}",long_poll="${longPoll}",status="${status}"} `;
    return Number((await queen.get('/metrics/prometheus')).text.split('\n').find((line) => line.startsWith(sample))?.slice(sample.length) ?? 0);
}

// The job's error after an HTML or JSON answer. tests/clients/applications.test.mjs has the pages of Express and Flask themselves.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';
import { startHandler, startWorker } from './worker.mjs';

describe('the error of a job', () => {
    const c = useQueen();

    /* Each case is an answer's body, and the error that it must give. */
    async function assertErrors(t, cases, args = []) {
        const queue = unique();
        await c.queen.configure(queue, { profile: 'jobs', retryLimit: 0 });
        await c.queen.push(queue, cases.map((_, i) => String(i)));
        const handler = await startHandler(t, ({ id }, response) => response.writeHead(500).end(cases[id][0]));
        await startWorker(t, c, queue, ['--post', handler.url, ...args]).done(cases.length);
        for (const [i, [, expected]] of cases.entries()) {
            const { lastError } = (await c.queen.get(`/api/v1/jobs/${queue}/${i}`)).json;
            if (expected instanceof RegExp) assert.match(lastError, expected);
            else assert.equal(lastError, expected === '' ? 'HTTP 500' : `HTTP 500: ${expected}`);
        }
    }

    it('is the text of an HTML page', (t) => assertErrors(t, [
        ['<!DOCTYPE html>\n<head><title>Error</title></head><body><pre>Gone: &lt;user&gt; 7<br> &nbsp; &nbsp;at f (/a.js:1:7)</pre>',
            'Gone: <user> 7\n    at f (/a.js:1:7)'],
        ['<!doctype html>\n<title>400 Bad Request</title>\n<h1>Bad Request</h1>\n<p>no such\n  user</p>', '400 Bad Request: no such user'],
        ['<html><title>502 Bad Gateway</title><body><center><h1>502 Bad Gateway</h1></center><hr><center>nginx</center>', '502 Bad Gateway\nnginx'],
        ['<br />\n<b>Fatal error</b>:  Uncaught TypeError: no in <b>/a.php</b><br />', 'Fatal error: Uncaught TypeError: no in /a.php'],
        ['<HTML><STYLE>a > b {}</STYLE><script>if (a<b) key = "k"</script><!-- a > b --><P>1 < 2', '1 < 2'],
        ['<p>&#233;&#x20AC;&#x1F600; &amp;lt; &copy; &#0; &#x110000; &#-1; &#', 'é€😀 &lt; &copy; &#0; &#x110000; &#-1; &#'],
        [`<html><style>${'a{}'.repeat(50000)}</style><p>out of stock`, 'out of stock'],
        [`<html><style>${'a{}'.repeat(9000)}</style>${'<p>row</p>'.repeat(50000)}<p>KeyError: 7`, /^HTTP 500: KeyError: 7\n/],
        ['<html><title>Error</title>', 'Error'],
        ['<html><title>Database unavailable</title><h1>Error</h1><p>Try later', 'Database unavailable\nTry later'],
        ['<p>cut</', 'cut'],
        ['<html><script>unclosed', ''],
        ['<stdin>: line 3 is <b>odd</b>', '<stdin>: line 3 is <b>odd</b>'],
    ]));

    it('starts with the message of a JSON error', (t) => assertErrors(t, [
        ...[
            { statusCode: 500, error: 'Internal Server Error', message: 'no "é"' },
            { message: '', error: { code: 7, message: 'no "é"' } },
            { errors: [{ title: 'Invalid', detail: 'no "é"' }] },
            { message: null, error: 'no "é"' },
        ].map((error) => JSON.stringify(error, null, 2)).map((json) => [json, `no "é"\n${json}`]),
        ...['{"code":7}', '{"errors":[ ]}', '{"error":true}', '{"message":"cut', '"text"'].map((json) => [json, json]),
    ]));

    it("is a command's own output, unless that is only a page", async (t) => {
        const queue = unique(), outputs = [
            ['{"title":"Moby Dick"}', /^exit code 1: \{"title":"Moby Dick"\}$/],
            ['<html><title>Gone</title></html>\nTraceback (most recent call last):\n  File "a.py", line 1, in <module>\nKeyError: 7', /^exit code 1: KeyError: 7\n/],
            ['<html><title>Gone</title></html>', /^exit code 1: Gone$/],
        ];
        await c.queen.configure(queue, { profile: 'jobs', retryLimit: 0 });
        await c.queen.pushItems(outputs.map(([payload], i) => ({ queue, payload, transactionId: String(i) })));
        const print = 'console.error(JSON.parse(fs.readFileSync(0))); process.exitCode = 1';
        await startWorker(t, c, queue, ['--', process.execPath, '-e', print]).done(outputs.length);
        for (const [i, [, expected]] of outputs.entries()) assert.match((await c.queen.get(`/api/v1/jobs/${queue}/${i}`)).json.lastError, expected);
    });

    it('hides a secret that decoding reveals', (t) => assertErrors(t, [
        ['<p>wrong key &#115;esame<b></b>-1234', 'wrong key ***'],
        ['{"error":"wrong key sesame-1234"}', 'wrong key ***\n{"error":"wrong key ***"}'],
    ], ['--header', 'X-Key: sesame-1234']));
});

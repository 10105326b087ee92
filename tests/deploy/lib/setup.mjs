// What the tests of installation and operation share: a directory, a certificate, and curl.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import http from 'node:http';
import os from 'node:os';
import path from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { run } from '../../lib/instance.mjs';

export const isRoot = process.getuid() === 0;

/* A new directory that the instance's user may read. */
export function scratchDirectory() {
    const dir = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), 'queen-setup-')));
    fs.chmodSync(dir, 0o755);
    return dir;
}

/* The options that make a child process run as that user; none unless the tests run as root. */
export async function asUser(name) {
    return isRoot ? { uid: Number(await run('id', ['-u', name])), gid: Number(await run('id', ['-g', name])) } : {};
}

/* Writes a new self-signed certificate for 127.0.0.1. */
export async function makeCertificate(dir) {
    const certificate = `${dir}/certificate.pem`, key = `${dir}/key.pem`;
    await run('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes',
        '-subj', '/CN=test', '-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', key, '-out', certificate]);
    fs.chmodSync(key, 0o644);
    return { certificate, key };
}

/* Resolves to {status, version, type, text}; the status is 0 when no answer came. */
export async function curl(url, ...options) {
    const format = '\n%{http_code} %{http_version} %{content_type}';
    const output = await run('curl', ['-s', '--path-as-is', '-w', format, ...options, url]).catch(() => '\n0');
    const end = output.lastIndexOf('\n');
    const [status, version, type] = output.slice(end + 1).split(' ');
    return { status: Number(status), version, type, text: output.slice(0, end) };
}

/* As curl() without options, and also on a connection of its own, but without a process. */
function send(url, body) {
    return new Promise((resolve) => {
        const fail = (error) => resolve({ status: 0, text: error.message });
        http.request(url, { method: body ? 'POST' : 'GET', agent: false }, (response) => {
            readText(response).then((text) => resolve({ status: response.statusCode, text }), fail);
        }).on('error', fail).end(body);
    });
}

/* Pushes, pops and acks one message. options: for curl. */
export async function assertRoundTrip(base, queue, ...options) {
    const call = options.length === 0 ? send : (url, body) => curl(url, ...body ? ['-d', body] : [], ...options);
    const post = (route, body) => call(`${base}/api/v1/${route}`, JSON.stringify(body));
    const pushed = await post('push', { items: [{ queue, payload: { queue } }] });
    assert.equal(pushed.status, 201, `the push got ${pushed.status} ${pushed.text}`);
    const popped = await call(`${base}/api/v1/pop/queue/${encodeURIComponent(queue)}?wait=true`);
    assert.equal(popped.status, 200, `the pop got ${popped.status} ${popped.text}, after the push ${pushed.text}`);
    const [{ data, transactionId, partitionId, leaseId }] = JSON.parse(popped.text).messages;
    assert.deepEqual(data, { queue });
    assert.match((await post('ack', { transactionId, partitionId, leaseId, status: 'completed' })).text, /"success":true/);
}

/* Replaces the programs' files as an installation does. Appended text makes them another build that works alike. */
export function installAgain(directory, text, programs = ['worker', 'flusher', 'keeper']) {
    for (const file of programs.map((name) => `${directory}/queen-${name}`)) {
        fs.copyFileSync(file, `${file}.new`);
        fs.appendFileSync(`${file}.new`, text);
        fs.renameSync(`${file}.new`, file);
    }
}

/* Gives the next migration a function to create, and makes that fail until the event trigger `refuse` is dropped. */
export const REFUSE_MIGRATION = `update queen.function_files set checksum = 'other' where name = 'push.sql';
    create function public.refuse() returns event_trigger language plpgsql as $$ begin raise 'no room'; end $$;
    create event trigger refuse on ddl_command_start when tag in ('create function') execute function public.refuse()`;

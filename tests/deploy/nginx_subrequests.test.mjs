// Only the client's own request reaches Queen, once, and only after nginx has admitted it.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { freePort } from '../lib/ports.mjs';
import { until } from '../lib/wait.mjs';
import { startOwnNginx } from './lib/own_nginx.mjs';
import { makeCertificate } from './lib/setup.mjs';
import { send, startRecorder, useIncludes } from './lib/site.mjs';

const dir = useIncludes();
const { certificate, key } = await makeCertificate(dir);
const recorder = await startRecorder(`${dir}/worker.sock`);
after(recorder.close);
fs.mkdirSync(`${dir}/site/folder`, { recursive: true });
fs.writeFileSync(`${dir}/site/folder/index.html`, 'the site');

const REQUESTS = [
    { path: '/api/v1/pop/queue/q?autoAck=true' },
    { path: '/api/v1/pop/queue/a%20b' },
    { path: '/api/v1/push', body: '{}' },
    { path: '/api/v1/resources/queues/q', method: 'DELETE' },
    { path: '/metrics' },
    { path: '/sqs', body: '{}', headers: { 'X-Amz-Target': 'AmazonSQS.SendMessage' } },
    { path: '/sqs/000000000000/a%20b', body: 'Action=SendMessage', headers: { Authorization: 'a/sqs/aws4_request' }, targets: ['/sqs'] },
    { path: '/', targets: [] },
];

const locations = (prefix) => `
    location ${prefix}/ { include ${dir}/nginx/location/api.conf; fastcgi_pass queen_workers; }
    location ${prefix}/sqs { include ${dir}/nginx/location/sqs.conf; fastcgi_pass queen_workers; }
    location = ${prefix}/ { include ${dir}/nginx/location/dashboard.conf; }`;

/* Each of these lets the request through, and also visits the location /part. */
const ADMITTING = [
    'auth_request /part;',
    'mirror /part;',
    'mirror $uri; mirror /part;',
    'add_before_body /part;',
    'add_after_body /part;',
    'ssi on; add_after_body /part;',
    'slice 1k; mirror /part;',
    'post_action /part;',
];

/* Each of these keeps the request from Queen, with that status. */
const refusing = (prefix, address) => [
    ['auth_request /no;', 401],
    [`auth_request ${prefix}/api/v1/sso; location = ${prefix}/api/v1/sso { return 401; }`, 401],
    [`auth_request ${prefix}/health;`, 500],
    ['auth_request $uri;', 500],
    ['if ($uri != /part) { return 403; } error_page 403 /part;', 403],
    ['if ($uri != /part) { return 403; } error_page 403 = /part;', 200],
    ...[
        ['auth_request /no; try_files /folder/index.html =404;', 401],
        ['try_files /absent /part;', 200],
        ['try_files /absent @named;', 200],
        ['index /part;', 200],
        ['random_index on; error_page 405 = /part;', 200],
        [`proxy_pass http://${address}/;`, 200], // X-Accel-Redirect
    ].map(([directives, status]) => [`
        rewrite ^(?!/(no|part|folder/.+)$) /folder/ last;
        location /folder/ { error_page 403 405 = /part; ${directives} }
        location @named { rewrite ^ /part last; }`, status]),
];

for (const prefix of ['', '/mq']) describe(`the includes below "${prefix}"`, () => {
    const log = `${dir}/prefix${prefix.length}.log`;
    const errorPages = ['/part', '= /part', '=200 /part', `${prefix}/api/v1/sorry`, `= ${prefix}/status/sorry`, '$uri'];
    let nginx, refusals, secure;
    const server = (listen, name, directives) => `server {
        listen ${listen};
        server_name ${name};
        root ${dir}/site;
        set $queen_prefix "${prefix}";
        ${directives}
        ${locations(prefix)}
        location = /no { internal; return 401; }
        location = /part { internal; log_subrequest on; access_log ${log} id; return 200 "the site"; }
    }`;
    const sendTo = (url, host, { path, headers, ...options }) => send(url, prefix + path, { ...options, headers: { host, ...headers } });

    before(async () => {
        secure = `127.0.0.1:${await freePort()}`;
        nginx = await startOwnNginx((address) => {
            refusals = refusing(prefix, address);
            return `include ${dir}/nginx/queen-http.conf;
                log_format id $host$request_uri;
                ssl_certificate ${certificate};
                ssl_certificate_key ${key};
                ssl_client_certificate ${certificate};
                server { listen ${address}; add_header X-Accel-Redirect /part; return 204; }
                ${ADMITTING.map((directives, i) => server(address, `admits${i}`, directives)).join('\n')}
                ${refusals.map(([directives], i) => server(address, `refuses${i}`, directives)).join('\n')}
                ${errorPages.map((page, i) => server(`${secure} ssl`, `tls${i}`, `ssl_verify_client on; error_page 495 496 497 ${page};`)).join('\n')}`;
        });
    });
    after(() => nginx?.stop());

    function assertServedOnce(request, answer) {
        assert.equal(answer.status, 200, `${request.path}: ${answer.text}`);
        assert.equal(answer.text.match(/queen|<title>Queen/g)?.length, 1, `${request.path}: ${answer.text}`);
        assert.deepEqual(recorder.targets.splice(0), request.targets ?? [request.path]);
    }

    function assertNotServed(label, answer) {
        assert.deepEqual(recorder.targets.splice(0), [], label);
        assert.doesNotMatch(answer.text, /<title>Queen/, label);
    }

    for (const [i, directives] of ADMITTING.entries()) it(`serve a request once under ${directives}`, async () => {
        for (const request of REQUESTS) {
            const answer = await sendTo(nginx.url, `admits${i}`, request);
            await until(() => fs.readFileSync(log, 'utf8').includes(`admits${i}${prefix}${request.path}\n`), 'the site gets its own request');
            assertServedOnce(request, answer);
        }
    });

    it('serve no request that nginx has refused or sent elsewhere', async () => {
        for (const [i, [directives, status]] of refusals.entries()) for (const request of REQUESTS) {
            const answer = await sendTo(nginx.url, `refuses${i}`, request), label = `${request.path} under ${directives}`;
            assertNotServed(label, answer);
            const sqsStatus = request.path.startsWith('/sqs') && { 401: 403, 500: 503 }[status];
            assert.ok([status, sqsStatus].includes(answer.status), `${answer.status} for ${label}`);
        }
    });

    it('serve only a caller with a certificate, whatever the error page is', async () => {
        const trust = { ca: fs.readFileSync(certificate), checkServerIdentity() {} };
        for (const [i, page] of errorPages.entries()) for (const request of REQUESTS) {
            for (const scheme of ['https', 'http']) {
                assertNotServed(`${request.path} with ${page}`, await sendTo(`${scheme}://${secure}`, `tls${i}`, { ...request, ...trust }));
            }
            assertServedOnce(request, await sendTo(`https://${secure}`, `tls${i}`, { ...request, ...trust, cert: trust.ca, key: fs.readFileSync(key) }));
        }
    });
});

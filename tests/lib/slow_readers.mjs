// Clients that do not read their answers, and the temporary files that nginx keeps for them.
import fs from 'node:fs';
import http from 'node:http';

/**
 * Sends each request on a connection of its own, and reads no answer's body until read().
 * @param {{url: string}} instance
 * @param {string[][]} requests method, target and an optional body
 */
export function slowReaders(instance, requests) {
    const begun = [];
    let reading = false;
    const sizes = requests.map(([method, target, body]) => new Promise((resolve, reject) => {
        http.request(instance.url + target, { method, agent: false }, (response) => {
            let size = 0;
            response.on('data', (part) => { size += part.length; }).on('end', () => resolve(size >> 20)).on('error', reject);
            begun.push(response);
            if (!reading) response.pause();
        }).on('error', reject).end(body);
    }));
    return {
        begun: () => begun.length,
        read() {
            reading = true;
            for (const response of begun) response.resume();
        },
        mebibytes: Promise.all(sizes),
    };
}

function openFiles(pid) {
    return fs.readdirSync(`/proc/${pid}/fd`).map((fd) => {
        try {
            return fs.readlinkSync(`/proc/${pid}/fd/${fd}`);
        } catch {
            return ''; // closed meanwhile
        }
    });
}

export const answerFiles = (instance) => instance.pids().nginx.flatMap(openFiles).filter((file) => file.includes('/nginx/fastcgi/'));

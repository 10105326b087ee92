// A client of the HTTP API that keeps its connections and uses little CPU.
import http from 'node:http';

/** @typedef {(target: string, body?: object) => Promise<any>} Call rejects unless the status is 2xx */

/** `close` also ends the requests in flight. @param {string} url */
export function jsonClient(url) {
  const agent = new http.Agent({ keepAlive: true, timeout: 5000 }); // closes an idle connection before nginx does
  /** @type {(target: string, body?: object, headers?: Record<string, string>) => Promise<any>} */
  const send = (target, body, headers) => new Promise((resolve, reject) => {
    http.request(`${url}${target}`, { method: body ? 'POST' : 'GET', agent, headers }, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (part) => (text += part)).on('error', reject)
        .on('end', () => (Number(response.statusCode) < 300 ? resolve(text && JSON.parse(text)) : reject(new Error(`${target}: ${text}`))));
    }).on('error', reject).end(JSON.stringify(body));
  });
  return { send, close: () => agent.destroy() };
}

/** @param {string} url @returns {{call: Call, close: () => void}} */
export function apiClient(url) {
  const { send, close } = jsonClient(`${url}/api/v1/`);
  return { call: send, close };
}

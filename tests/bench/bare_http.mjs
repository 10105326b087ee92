// Just enough HTTP/1.1 to push jobs and to handle them. With node:http, the generator uses more CPU for Queen than for a peer.
import net from 'node:net';

/** Reads a connection that has one message in flight. A chunked body is not decoded.
 * @param {net.Socket} socket @param {(head: string, body: string) => void} received */
function readMessages(socket, received) {
  let text = '';
  socket.setNoDelay().setEncoding('latin1').on('data', (part) => {
    const end = (text += part).indexOf('\r\n\r\n');
    if (end < 0) return;
    const head = text.slice(0, end), body = text.slice(end + 4), length = /^content-length: (\d+)/im.exec(head);
    if (length ? body.length < Number(length[1]) : !text.endsWith('\r\n0\r\n\r\n')) return;
    text = '';
    received(head, body);
  });
}

/** Answers 200 when a request's JSON is handled. @param {(body: any) => Promise<unknown>} handle */
export const bareServer = (handle) => net.createServer((socket) => readMessages(socket.on('error', () => {}), (_, body) => {
  handle(JSON.parse(body)).then(() => socket.write('HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n'), () => socket.destroy());
}));

/** `post` rejects unless the status is 2xx. @param {number} port on loopback */
export function bareClient(port) {
  /** @type {Map<net.Socket, (error?: Error) => void>} */
  const answered = new Map();
  /** @type {net.Socket[]} */
  let idle = [];
  function connect() {
    const socket = net.connect(port, '127.0.0.1').on('error', (error) => answered.get(socket)(error)).on('close', () => {
      idle = idle.filter((other) => other !== socket);
      answered.get(socket)(new Error('the connection closed before the answer'));
    });
    readMessages(socket, (head, body) => {
      if (!/^connection: close/im.test(head)) idle.push(socket);
      answered.get(socket)(head.startsWith('HTTP/1.1 2') ? undefined : new Error(`${head}\n${body}`));
    });
    return socket;
  }
  /** @type {(target: string, body: object) => Promise<void>} */
  const post = (target, body) => new Promise((resolve, reject) => {
    const socket = idle.pop() ?? connect(), text = JSON.stringify(body);
    answered.set(socket, (error) => (error ? reject(error) : resolve()));
    socket.write(`POST ${target} HTTP/1.1\r\nHost: 127.0.0.1:${port}\r\nContent-Length: ${Buffer.byteLength(text)}\r\n\r\n${text}`);
  });
  return { post, close: () => answered.forEach((_, socket) => socket.destroy()) };
}

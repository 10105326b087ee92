// Waits that keep working when an application's tests install fake timers.
import { setTimeout } from 'node:timers/promises';
import { MessageChannel } from 'node:worker_threads';

/** The CommonJS build looks an import up at each call, and would then find the fake. */
export const sleep = setTimeout;

/**
 * Resolves in a later turn of the event loop. Fake timers replace setImmediate and nextTick,
 * perhaps before this file loads, but they leave messages alone.
 * @returns {Promise<void>}
 */
export function nextTurn() {
    const { port1: sender, port2: receiver } = new MessageChannel();
    return new Promise((resolve) => {
        receiver.once('message', () => {
            receiver.close();
            resolve();
        });
        sender.postMessage(null);
    });
}

/** Resolves when the loop has polled each socket. The first and the last turn may be partial. */
export async function wholeTurn() {
    for (let turn = 0; turn < 3; turn++) await nextTurn();
}

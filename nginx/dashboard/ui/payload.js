// Users' JSON or text, whole or as one line that opens the whole.
import { jsonText } from '../core/json.js';
import { show } from './dialog.js';
import { el, fill } from './dom.js';
import { button } from './parts.js';

const PREVIEW_LENGTH = 400;
const BLOCK_LENGTH = 100_000; // more takes a browser seconds to lay out

/** The broker sends null for a payload that it lacks or cannot decrypt.
 * @template {object} T @param {T} holder @param {keyof T & string} key @param {number} indent */
function readable(holder, key, indent) {
    if (key === 'data' || key === 'payload') {
        if ('payloadExpired' in holder) return 'Expired before it became a dead letter';
        if ('payloadAvailable' in holder && !holder.payloadAvailable) return 'Not available';
        if ('decryptionError' in holder) return `Cannot be decrypted: ${holder.decryptionError}`;
    }
    return jsonText(holder, key, indent);
}

/** @param {string} text */
export function codeBlock(text) {
    const block = el('pre', '', text.slice(0, BLOCK_LENGTH));
    if (text.length > BLOCK_LENGTH) block.append('…\n', button('Show all', () => fill(block, text)));
    return block;
}

/** @template {object} T @param {T} holder @param {keyof T & string} key */
export const payload = (holder, key) => codeBlock(readable(holder, key, 2));

/** @template {object} T @param {T} holder @param {keyof T & string} key */
export function payloadPreview(holder, key, title = 'Payload') {
    const line = readable(holder, key, 1).slice(0, PREVIEW_LENGTH).replace(/\n */g, ' ');
    return button(line, () => show(title, payload(holder, key)), 'preview');
}

/** @param {string} text @param {string} title */
export const textPreview = (text, title) => button(text.slice(0, PREVIEW_LENGTH), () => show(title, codeBlock(text)), 'preview');

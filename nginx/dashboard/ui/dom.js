// Builds elements. A string always becomes a text node; nothing in the dashboard parses HTML.
import { rememberFocus } from './focus.js';

/** @typedef {Node | string | false | null | undefined} Item */
/** @typedef {Item | (Item | Item[])[]} Content */

/** @template {Element} E @param {E} element @param {Content[]} content */
export function fill(element, ...content) {
    const restoreFocus = rememberFocus(element);
    element.replaceChildren(...content.flat(2).flatMap((item) => (item ? [item] : [])));
    restoreFocus?.();
    return element;
}

/** @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {string | Partial<HTMLElementTagNameMap[Tag]>} properties a string is the class
 * @param {Content[]} content
 * @returns {HTMLElementTagNameMap[Tag]} */
export function el(tag, properties, ...content) {
    const element = fill(document.createElement(tag), ...content);
    return Object.assign(element, typeof properties === 'string' ? { className: properties } : properties);
}

/** An element of index.html. @param {string} id */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

// Shows the values of options with their units.
import { get } from '../core/api.js';
import { unitText } from '../core/format.js';
import { el } from './dom.js';

/** @returns {Promise<Api.Option[]>} */
export const describeOptions = async () => (await get('resources/queue-options')).options;

/** @param {Api.Option[]} described @param {string} name @param {unknown} value */
export function optionValue(described, name, value) {
    const unit = described.find((option) => option.name === name)?.unit;
    return [el('code', '', JSON.stringify(value, null, 1)), unit && typeof value === 'number' && el('span', 'muted', ` ${unitText(value, unit)}`)];
}

// Finds circular dependencies.
import assert from 'node:assert/strict';

/**
 * Fails with the first cycle that can be reached from `starts`.
 * @param {Map<string, Set<string>>} graph what each node depends on
 * @param {Iterable<string>} starts
 * @param {string[]} path the nodes that led to `starts`
 */
export function assertNoCycle(graph, starts = graph.keys(), path = []) {
  for (const node of starts) {
    assert.ok(!path.includes(node), `cycle: ${[...path.slice(path.indexOf(node)), node].join(' -> ')}`);
    assertNoCycle(graph, graph.get(node) ?? [], [...path, node]);
  }
}

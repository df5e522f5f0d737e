// Collects the costs of operations at two sizes, and prints their medians and ratios.
import { median } from '../../scripts/bench/figures.mjs';

export class Costs {
  /** @type {Map<string, number[][]>} By operation, and then by the index of the size. */
  #rounds = new Map();

  /** @param {string} operation @param {number} sizeIndex 0 or 1 @param {number} cost */
  add(operation, sizeIndex, cost) {
    if (!this.#rounds.has(operation)) this.#rounds.set(operation, [[], []]);
    this.#rounds.get(operation)?.[sizeIndex].push(cost);
  }

  /** @param {string} title @param {number[]} sizes */
  print(title, sizes) {
    console.log(`\n| ${title} | ${sizes.join(' | ')} | ratio |\n|---|---|---|---|`);
    for (const [operation, rounds] of this.#rounds) {
      const [small, large] = rounds.map(median);
      const cells = [small, large, large / small].map((value) => Number(value.toPrecision(3)));
      console.log(`| ${operation} | ${cells.join(' | ')} |`);
    }
  }
}

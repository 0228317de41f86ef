// Runs the unit tests of the page's modules. A file of tests exports an object of functions, by their names.

/** @param {any} actual @param {any} expected */
export function equal(actual, expected) {
  const [found, wanted] = [JSON.stringify(actual), JSON.stringify(expected)];
  if (found !== wanted) throw new Error(`expected ${wanted}, found ${found}`);
}

/** @param {string} path @returns {Promise<{passed: number, failures: string[]}>} */
export async function runAll(path) {
  const results = { passed: 0, failures: [] };
  for (const [name, test] of Object.entries((await import(path)).default)) {
    try {
      await test();
      results.passed++;
    } catch (error) {
      results.failures.push(`${name}: ${error.stack}`);
    }
  }
  return results;
}

/** @param {number} seed @returns {(bound: number) => number} The same whole numbers in every run. */
export function randomNumbers(seed) {
  return (bound) => (seed = (seed * 48271) % 2147483647) % bound;
}

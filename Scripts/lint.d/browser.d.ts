// What browsers have gained since TypeScript 4.8, the version of Debian 12. Add a declaration when a file needs it.

interface Array<T> {
  findLast(test: (value: T, index: number) => unknown): T | undefined;
  findLastIndex(test: (value: T, index: number) => unknown): number;
  toReversed(): T[];
  toSorted(compare?: (a: T, b: T) => number): T[];
}

interface MapConstructor {
  groupBy<K, T>(items: Iterable<T>, key: (item: T, index: number) => K): Map<K, T[]>;
}

interface JSON {
  rawJSON(text: string): { readonly rawJSON: string };
  isRawJSON(value: unknown): boolean;
}

interface URLSearchParams {
  readonly size: number;
}

interface Navigator {
  readonly userActivation: { readonly isActive: boolean; readonly hasBeenActive: boolean };
}

// TypeScript declares the class AbortSignal as a variable, whose type cannot be extended. So `AbortSignal.any` and
// `AbortSignal.timeout` need a cast.

// The services of stacks, and the state that they add up to.
import { compareNames } from "./format.js";
import { serviceState, stackOf } from "./model.js";
import { store } from "./store.js";

/** @typedef {import("./store.js").Service} Service */

const worstFirst = ["bad", "warn", "busy", "info", "ok", "idle"];

/** @returns {Map<string, Service[]>} */
export const servicesByStack = () =>
  Map.groupBy([...store.services.values()].sort((a, b) => compareNames(a.Name, b.Name)), stackOf);

/** @param {Service[]} services @returns {[import("./components.js").Tone, string]} The state of the worst. */
export function stackState(services) {
  const states = services.map(serviceState).sort((a, b) => worstFirst.indexOf(a.tone) - worstFirst.indexOf(b.tone));
  if (!states.length) return ["idle", "No services"];
  const [{ tone, label }] = states;
  const alike = states.filter((state) => state.label === label).length;
  return [tone, tone === "ok" || alike === states.length ? label : `${label}: ${alike} of ${states.length}`];
}

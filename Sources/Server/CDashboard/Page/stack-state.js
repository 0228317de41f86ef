// The services of stacks, and the state that they add up to.
import { compareNames } from "./format.js";
import { serviceState, stackOf } from "./model.js";
import { store } from "./store.js";

/** @typedef {import("./store.js").Service} Service */

const worstFirst = ["bad", "warn", "busy", "info", "ok", "idle"];

/** @returns {Map<string, Service[]>} */
export const servicesByStack = () =>
  Map.groupBy([...store.services.values()].sort((a, b) => compareNames(a.Name, b.Name)), stackOf);

/**
 * @param {Service[]} services
 * @param {string[]} [drift] The services that are missing, or differ from the newest revision.
 * @returns {[import("./components.js").Tone, string]} The state of the worst.
 */
export function stackState(services, drift = []) {
  const states = services.map(serviceState).sort((a, b) => worstFirst.indexOf(a.tone) - worstFirst.indexOf(b.tone));
  if (!states.length) return ["idle", "No services"];
  const [{ tone, label }] = states;
  if (drift.length && ["info", "ok", "idle"].includes(tone)) {
    const isWhole = drift.every((name) => services.some((service) => service.Name === name));
    return ["warn", isWhole ? "Differs from its revision" : "Services are missing"];
  }
  const alike = states.filter((state) => state.label === label).length;
  return [tone, tone === "ok" || alike === states.length ? label : `${label}: ${alike} of ${states.length}`];
}

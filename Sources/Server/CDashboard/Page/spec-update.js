// Changes one part of a service's or a node's specification.
import { getExact, post } from "./api.js";

const attemptsMax = 4;

/**
 * Reads an object, edits its specification and sends all of it back, so that fields unknown here are kept.
 * A new status changes the version too. The update is then sent again, unless somebody changed the specification.
 * @param {string} path
 * @param {(spec: any) => void} edit
 * @param {Record<string, string>} [query]
 * @returns {Promise<any>}
 */
export async function updateSpec(path, edit, query = {}) {
  let object = await getExact(path);
  const original = JSON.stringify(object.Spec);
  for (let attempt = 1; ; attempt++) {
    const version = object.Version.Index;
    edit(object.Spec);
    try {
      return await post(`${path}/update`, object.Spec, { query: { ...query, version } });
    } catch (error) {
      if (attempt === attemptsMax || [0, 401, 403, 503].includes(error.status)) throw error;
      object = await getExact(path);
      if (object.Version.Index === version || JSON.stringify(object.Spec) !== original) throw error;
    }
  }
}

import { equal } from "/check.js";
import { updateSpec } from "/page/spec-update.js";

const stale = [500, '{"message":"update out of sequence"}'];
const service = (/** @type {number} */ version, spec = '{"Replicas":1}') =>
  [200, `{"Version":{"Index":${version}},"Spec":${spec}}`];

/**
 * Sets Replicas to 2 on a server that gives these responses in turn.
 * @param {...(number | string)[]} responses Statuses and bodies.
 * @returns {Promise<string[]>} The updates that were sent, and then the error if there was one.
 */
async function scale(...responses) {
  const [original, sent] = [window.fetch, []];
  window.fetch = async (url, { method, body }) => {
    if (method === "POST") sent.push(`${url.search} ${body}`);
    const [status, text] = responses.shift();
    return new Response(text, { status });
  };
  await updateSpec("/services/web", (spec) => (spec.Replicas = 2)).catch((error) => sent.push(error.message));
  window.fetch = original;
  return sent;
}

export default {
  async "unknown fields and large integers are sent back unchanged"() {
    const others = '"Future":{"List":[null,"a"]},"Hard":9223372036854775807';
    equal(await scale(service(7, `{"Replicas":1,${others}}`), [200, ""]), [`?version=7 {"Replicas":2,${others}}`]);
  },
  async "the update is sent again if only the status changed"() {
    const sent = await scale(service(7), stale, service(8), [200, ""]);
    equal(sent, ['?version=7 {"Replicas":2}', '?version=8 {"Replicas":2}']);
  },
  async "another client's change is not overwritten"() {
    const sent = await scale(service(7), stale, service(8, '{"Replicas":5}'));
    equal(sent, ['?version=7 {"Replicas":2}', "update out of sequence"]);
  },
  async "a refusal is reported without another attempt"() {
    equal(await scale(service(7), [403, '{"message":"over quota"}']), ['?version=7 {"Replicas":2}', "over quota"]);
  },
};

import { complete, indentationAfter } from "/page/yaml-completion.js";
import { equal } from "./check.js";

const labels = { properties: { "com.swarmd.a.mode": { enum: ["x", "y"] }, "com.swarmd.b": { type: "boolean" } } };
const schema = {
  properties: { services: { patternProperties: { "^[a-z]+$": { $ref: "#/definitions/service" } } } },
  definitions: {
    loop: { $ref: "#/definitions/loop" },
    service: {
      properties: {
        command: { $ref: "#/definitions/loop" },
        restart: { enum: ["no", "always", null] },
        ports: { items: { anyOf: [{ type: "string" }, { properties: { target: {}, mode: { enum: ["host"] } } }] } },
        deploy: { properties: { replicas: {}, labels: { anyOf: [labels, { items: { type: "string" } }] } } },
      },
    },
  },
};
/** The cursor is at the ^, or else at the end. */
function offered(text) {
  const [before, after = ""] = `services:\n  web: &web # a note\n\n${text}`.split("^");
  return complete(schema, before.split("\n"), after).suggestions.map((one) => one.text);
}

export default {
  "keys and values follow the place in blocks, lists and flow collections"() {
    const cases = [
      ["    re", ["restart: "]],
      ["    dep^loi: {}", ["deploy"]],
      ["    restart: ", ['"no"', "always"]],
      ['    restart: "n', ["no"]],
      ["    deploy:\n# replicas:\n      replicas: 1\n      ", ["replicas: ", "labels: "]],
      ["    deploy:\n      replicas: 1\n    po", ["ports: "]],
      ["    ports:\n      - t", ["target: "]],
      ["    ports:\n    - 80:80\n    - target: 80\n      mode: ", ["host"]],
      ["    ports: [80, {target: ${A:-1}, m", ["mode: "]],
      ["    deploy: {labels: {com.swarmd.b: t", ["true"]],
      ["    deploy:\n      labels:\n        mode", ["com.swarmd.a.mode: "]],
      ["    deploy:\n      labels:\n        - com.swarmd.a", ["com.swarmd.a.mode="]],
      ['    deploy:\n      labels:\n        - "com.swarmd.a.mode=', ["x", "y"]],
    ];
    for (const [text, wanted] of cases) equal([text, offered(text)], [text, wanted]);
  },

  "nothing is offered in comments, in texts and below unknown keys"() {
    const texts = ["    # re", "    deploy: |\n      re", "    command: ", "    constructor:\n      ", "    restart:"];
    for (const text of [...texts, "    deploy: {}}", `    deploy: ${"{".repeat(100000)}`]) equal(offered(text), []);
  },

  "a new line keeps the indentation, and deepens it below a key without a value"() {
    const lines = ["a:", "  a: 1", "  a: # b", "  a: |-", "  a: &b", "  - a", "  - a: 1", "  - a:", "  # a:", "   "];
    equal(lines.map(indentationAfter), [2, 2, 4, 4, 4, 2, 4, 6, 2, 3]);
  },
};

// The form that frees disk space on one node.
import { request } from "./api.js";
import { swarmctl } from "./command.js";
import { confirmAction, toast } from "./dialogs.js";
import { h } from "./dom.js";
import { bytes } from "./format.js";
import { nodeName } from "./model.js";

/**
 * By the type in a node's disk use. Containers go first, because they keep their images in use. Volumes are left out,
 * because an unused one may hold the only copy of its data.
 */
const kinds = {
  Containers: {
    kind: "containers", words: ["container", "prune"], label: "Stopped containers",
    note: "Their files and logs are lost. The containers of tasks stay.",
  },
  Images: {
    kind: "images", words: ["image", "prune", "--all"], label: "Unused images", isChosen: true,
    note: "Those that a service names stay, and others are pulled again when needed. One that you loaded or built, "
      + "and that no service names, is lost.",
  },
  "Build Cache": {
    kind: "build", words: ["builder", "prune"], label: "Build cache", isChosen: true, note: "The next build is slower.",
  },
};

/** @param {any} usage A node's disk use. @returns {any[]} Its kinds that a prune can make smaller. */
export const prunable = ({ Kinds }) => Object.keys(kinds)
  .flatMap((type) => Kinds.filter(({ Type, ReclaimableBytes }) => Type === type && ReclaimableBytes > 0));

/** @param {import("./store.js").ClusterNode} node @param {any} usage @param {() => void} onChange */
export function freeSpace(node, usage, onChange) {
  const name = nodeName(node);
  const chosen = (/** @type {FormData} */ form) => Object.values(kinds).filter(({ kind }) => form.has(kind));
  const choice = (/** @type {any} */ { Type, ReclaimableBytes }) => {
    const { kind, label, note, isChosen } = kinds[Type];
    return h("div", h("label.choice", h("input", { type: "checkbox", name: kind, checked: isChosen }),
      h("span.name", `${label}: up to ${bytes(ReclaimableBytes)}`)), h("p.muted", note));
  };
  confirmAction({
    title: `Free disk space on ${name}?`, label: "Remove", danger: true,
    body: [prunable(usage).map(choice), h("p", "No volume is removed.")],
    command: (form) => chosen(form).map(({ words }) => `${swarmctl(words)}  # on ${name}`).join("\n"),
    async run(form) {
      if (!chosen(form).length) throw Object.assign(new Error("Choose what to remove."), { heading: "Nothing to do" });
      let freed = 0;
      try {
        for (const { kind } of chosen(form)) {
          // A prune can take minutes, so the request has no time limit.
          const response = await request("POST", `/swarmd/nodes/${node.ID}/prune`, { query: { kind } });
          freed += (await response.json()).SpaceReclaimed;
        }
      } catch (error) {
        if (freed) error.message += ` (${bytes(freed)} had been freed by then)`;
        throw error;
      } finally {
        onChange();
      }
      if (freed) toast("ok", `Freed ${bytes(freed)} on ${name}`);
      else toast("info", `Nothing was freed on ${name}: services or tasks still need all of it`);
    },
  });
}

// The dialog with the command that adds a node.
import { get } from "./api.js";
import { equivalentCommand, swarmctl } from "./command.js";
import { errorState, loading, notice, segmented } from "./components.js";
import { inform } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { copyButton } from "./form-fields.js";

const roleNotes = {
  worker: "A worker runs tasks. Keep the command secret: with it, any machine can join.",
  manager: "Keep the command secret: it gives control of the swarm. It takes three managers to survive losing one.",
};

/** @param {any} swarm @param {string} address @param {"worker" | "manager"} role @returns {HTMLElement} */
function instructions({ JoinTokens, DataPathPort }, address, role) {
  const token = role === "worker" ? JoinTokens.Worker : JoinTokens.Manager;
  const figure = equivalentCommand(swarmctl("swarm", "join", "--token", token, address),
    "Install swarmd on the new machine, and run there as root");
  return h("div.dialog-body", { "data-role": role },
    /^(127\.|\[::1\]|localhost:)/.test(address) && notice("warn", `This manager advertises ${address}, a loopback `,
      "address that no other machine can reach. Nodes can join only a swarm that advertises a network address."),
    figure, h("div.actions", copyButton(/** @type {HTMLElement} */ (figure.lastChild))),
    h("p", roleNotes[role]),
    h("p", `Open these ports between all nodes: ${address.split(":").at(-1)}/tcp, ${DataPathPort || 4789}/udp, and `,
      "the gossip port, which is 7946/tcp and 7946/udp by default. Public links and encrypted networks also use 7947/udp and 7948/udp."),
    equivalentCommand(swarmctl("swarm", "join-token", role)));
}

/** @param {"worker" | "manager"} firstRole */
export function showJoinCommand(firstRole = "worker") {
  const content = h("div.dialog-body");
  const load = async () => {
    patch(content, loading());
    try {
      const [swarm, info] = await Promise.all([get("/swarm"), get("/info")]);
      const { ManagerStatus } = await get(`/nodes/${info.Swarm.NodeID}`);
      const [choice, text] = [h("div"), h("div")];
      const draw = (/** @type {any} */ role) => {
        patch(choice, segmented("Role", [["worker", "Worker"], ["manager", "Manager"]], role, draw));
        text.replaceChildren(instructions(swarm, ManagerStatus.Addr, role));
      };
      content.replaceChildren(choice, text);
      draw(firstRole);
    } catch (error) {
      patch(content, errorState("Cannot read the join token", error, load));
    }
  };
  inform("Add a node", content);
  load();
}

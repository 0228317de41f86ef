// The form that enables the edge or changes its settings. A manager runs `swarmctl edge enable` for it.
import { post } from "./api.js";
import { swarmctl } from "./command.js";
import { loading } from "./components.js";
import { confirmAction, toast } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { foldedFields, textArea, textField, textOf } from "./form-fields.js";
import { capitalize, plainText } from "./format.js";
import { links } from "./model.js";
import { operationDetails, watchOperation } from "./operation.js";

/** The fields of the request, with their flags. */
const flags = {
  Email: "--email", Directory: "--acme-directory", CACertificates: "--acme-cacert", Image: "--image", Mount: "--mount",
};

/** @param {FormData} form @returns {string[][]} An empty field keeps its present value, or the default. */
const valuesOf = (form) => Object.keys(flags).map((name) => [name, textOf(form, name)]).filter(([, value]) => value);

/** @param {{title: string, label: string, text: string, done: string, placeholder?: string}} wording */
function ask({ title, label, text, done, placeholder }) {
  const progress = h("div.dialog-body.dialog-progress");
  const show = (/** @type {import("./operation.js").Operation} */ operation) => patch(progress,
    operation.State === "running" && [
      loading("Starting the edge. It goes on if you close this dialog."), operationDetails(operation),
    ],
    operation.Output && h("p", h("a", { href: links.service("edge") }, "The edge's service"), " shows its tasks."));
  const watching = new AbortController();
  const dialog = confirmAction({
    title, label, cancelLabel: "Close",
    body: [
      h("p", text),
      textField("Email address for the certificate authority (optional)", "Email", { type: "email", placeholder }),
      foldedFields("Another certificate authority or image",
        textField("ACME directory: a URL, letsencrypt, staging or none", "Directory",
          { placeholder: placeholder ?? "letsencrypt" }),
        textArea("Root certificates of a private ACME server, in PEM", "CACertificates", { placeholder }),
        textField("Traefik's image", "Image", { placeholder: placeholder ?? "The one tested with this release" }),
        textField("Add a mount", "Mount", { placeholder: "type=bind,src=PATH,dst=PATH,ro" })),
      progress,
    ],
    command: (form) => swarmctl("edge", "enable",
      valuesOf(form).map(([name, value]) => [flags[name], name === "CACertificates" ? "FILE" : value])),
    async run(form) {
      const started = await post("/swarmd/edge/enable", Object.fromEntries(valuesOf(form)));
      show(started);
      const { State, Error: error, Warnings = [], problem } = await watchOperation(started, watching.signal, show);
      if (State === "running") return;
      if (State !== "succeeded") {
        const reason = plainText(error ?? problem ?? "It was stopped.").replace("Error response from daemon: ", "");
        throw new Error(capitalize(reason));
      }
      toast("ok", done);
      for (const warning of Warnings) toast("warn", warning);
    },
  });
  dialog.addEventListener("close", () => watching.abort());
}

export function enableEdge() {
  ask({
    title: "Enable the edge", label: "Enable", done: "The edge is running",
    text: "The edge serves your hosts over HTTPS, on ports 80 and 443 of every node. It gets their certificates from "
      + "Let's Encrypt, which must reach port 80 under each host's name.",
  });
}

export function changeEdge() {
  ask({
    title: "Change the edge", label: "Save", done: "Saved the edge's settings", placeholder: "Unchanged",
    text: "Only the fields that you fill in change.",
  });
}

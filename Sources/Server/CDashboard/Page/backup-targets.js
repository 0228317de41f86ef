// The form that adds a backup target. The manager opens or creates the repository before it stores the target.
import { request } from "./api.js";
import { swarmctl } from "./command.js";
import { button, loading, notice } from "./components.js";
import { randomPassword } from "./content.js";
import { confirmAction, toast } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { copyButton, foldedFields, textArea, textField, textOf } from "./form-fields.js";
import { capitalize } from "./format.js";

const s3Variables = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"];
/** The fields of the request that are files on the command line. */
const fileFlags = { SSHKey: "--ssh-key", KnownHosts: "--known-hosts", CACertificates: "--cacert" };

/** A disabled group is neither checked nor sent. @param {...import("./dom.js").Child} fields @returns {any} */
const group = (...fields) => h("fieldset.dialog-body", { disabled: true }, fields);

/** @param {FormData} form @returns {Record<string, string>} */
function variablesOf(form) {
  const lines = textOf(form, "variables").split("\n").map((line) => line.trim()).filter(Boolean);
  const pairs = lines.map((line) => {
    const [, name, value] = /^([^=]+)=(.*)$/.exec(line) ?? [];
    if (!name) throw new Error("Write each of the other variables as NAME=value, on a line of its own.");
    return [name, value];
  });
  const keys = s3Variables.filter((name) => form.has(name)).map((name) => [name, textOf(form, name)]);
  return Object.fromEntries([...pairs, ...keys]);
}

/** @param {FormData} form @returns {string} It shows no secret. */
function command(form) {
  return swarmctl("volume", "target", "add", form.has("Replace") && "--replace", "--password-file", "FILE",
    s3Variables.map((name) => form.has(name) && ["--env", name]), textOf(form, "variables") && ["--env-file", "FILE"],
    Object.entries(fileFlags).map(([name, flag]) => textOf(form, name) && [flag, "FILE"]),
    textOf(form, "Name") || "NAME", textOf(form, "Address") || "ADDRESS");
}

/** @param {FormData} form @returns {Promise<{CreatedRepository: boolean, Warnings: string[]}>} */
async function send(form) {
  // ssh refuses a key without its last line break.
  const files = Object.keys(fileFlags).filter((name) => textOf(form, name))
    .map((name) => [name, `${textOf(form, name)}\n`]);
  const body = {
    Name: textOf(form, "Name"), Address: textOf(form, "Address"), Password: textOf(form, "Password"),
    Env: variablesOf(form), Replace: form.has("Replace"), ...Object.fromEntries(files),
  };
  // restic retries for a while, so the request has no time limit.
  return (await request("POST", "/swarmd/backup-targets", { body, isRelayed: true })).json();
}

export function addBackupTarget() {
  // No field has the type "password": a password manager would take it for the dashboard's sign-in.
  const s3 = group(textField("Access key ID", s3Variables[0], { required: true }),
    textField("Secret access key", s3Variables[1], { required: true }));
  const sftp = group(textArea("Private SSH key, without a passphrase", "SSHKey", { required: true }),
    textArea("The server's host keys, as in known_hosts", "KnownHosts", { required: true }));
  const replace = group(h("label.choice", h("input", { type: "checkbox", name: "Replace" }),
    "Replace the password and the credentials of the existing target"));
  const oninput = (/** @type {any} */ { target }) => {
    s3.disabled = !target.value.trim().startsWith("s3:");
    sftp.disabled = !target.value.trim().startsWith("sftp:");
  };
  const password = textField("Password of the repository", "Password", { required: true, class: "mono" });
  const input = /** @type {HTMLInputElement} */ (password.lastChild);
  const generate = () => (input.value = randomPassword());
  const progress = h("div.dialog-progress");
  confirmAction({
    title: "Add a backup target", label: "Add", command,
    body: [
      textField("Name", "Name", { required: true, value: "offsite", oninput: () => replace.disabled = true }),
      textField("Repository", "Address",
        { required: true, autofocus: true, placeholder: "s3:https://HOST/BUCKET", oninput }),
      h("p.muted", "A restic repository: s3:…, sftp:USER@HOST:/PATH, rest:URL, or a directory that all nodes share."),
      s3, sftp, password,
      h("div.actions", button("Generate", { small: true, "data-action": "generate", onclick: generate }),
        copyButton(input, { small: true })),
      notice("warn", "Keep a copy of the password outside the swarm. It is never shown again, and no backup can be ",
        "read without it."),
      foldedFields("Other credentials and certificates",
        textArea("Other variables for restic, one NAME=value on each line", "variables"),
        textArea("CA certificates of the storage, in PEM", "CACertificates")),
      replace, progress,
    ],
    async run(form) {
      const name = textOf(form, "Name");
      patch(progress, loading("Opening the repository…"));
      try {
        const { CreatedRepository, Warnings } = await send(form);
        toast("ok", `Saved the target ${name}, with ${CreatedRepository ? "a new" : "its existing"} repository`);
        for (const warning of Warnings) toast("warn", capitalize(warning));
      } catch (error) {
        if (error.status === 409 && error.message.includes("--replace")) {
          replace.disabled = false;
          error.message = `The target ${name} exists already. Choose another name, or replace its credentials.`;
        }
        if (error.message.startsWith("wrong password for the repository")) {
          error.message = "The repository exists, and has another password. Enter that one, or choose another address.";
        }
        error.message = error.message.replace("--replace cannot", "new credentials cannot");
        throw error;
      } finally {
        patch(progress);
      }
    },
  });
}

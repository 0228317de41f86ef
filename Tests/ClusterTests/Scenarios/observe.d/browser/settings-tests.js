import { equal } from "/check.js";
import { errorCause } from "/page/format.js";
import { resolveImage } from "/page/service-editor.js";
import { hostCard } from "/page/service-settings.js";
import { session } from "/page/session.js";
import { draftOf, editedSpec, parseEdit } from "/page/spec-edit.js";
import { specChanges } from "/page/spec-fields.js";

const spec = (container, task) => ({ TaskTemplate: { ContainerSpec: { Image: "web:1", ...container }, ...task } });
const edit = (old, fields) => editedSpec(old, parseEdit(old, { ...draftOf(old), ...fields }));
const changes = (from, to) => specChanges(from, to).map((change) => `${change.name}: ${change.old} > ${change.new}`);

function refusal(fields) {
  try {
    return edit(spec(), fields);
  } catch (error) {
    return error.message.split(/[:.]/)[0];
  }
}

export default {
  "an edit keeps unknown fields, large integers, the digest and unusual variables"() {
    const container = { Image: "web:1@sha256:ab", Env: ["BARE", "A=1", "A=\r\n=2", "A B="], Future: [null] };
    const limited = (Pids) =>
      spec(container, { Resources: { Limits: { MemoryBytes: JSON.rawJSON("9223372036854775807"), Pids } } });
    equal(edit(limited(-1), {}), limited(-1));
    equal(edit(limited(-1), { Pids: "7" }), limited(7));
  },
  "limits take units, and an empty one is removed"() {
    const old = spec({}, { Resources: { Limits: { Pids: 5 } } });
    for (const MemoryBytes of ["1.5g", " 1536 MiB", "1536MB", "1610612736"]) {
      const { Limits } = edit(old, { NanoCPUs: ".07", MemoryBytes, Pids: "" }).TaskTemplate.Resources;
      equal(Limits, { NanoCPUs: 70000000, MemoryBytes: 1610612736 });
    }
  },
  "mistakes are refused by name"() {
    for (const MemoryBytes of ["-1", "1,5g", "0.1", "99999t"]) equal(refusal({ MemoryBytes }), "Memory");
    for (const image of ["", "a b", "a?b"]) equal(refusal({ image }), `Invalid image "${image}"`);
    const variable = (name, value = "1") => ({ name, value });
    equal(refusal({ variables: [variable("A=B")] }), 'Invalid variable "A=B"');
    equal(refusal({ variables: [variable("A"), variable("A")] }), "The variable A appears twice");
    equal(refusal({ variables: [variable("A", "<redacted>")] }), "<redacted> only stands for a hidden value");
  },
  async "a new image gets its own digest and platforms"() {
    const on = (Architecture) => ({ Placement: { Platforms: [{ Architecture, OS: "linux" }] } });
    const old = spec({ Image: "web:1@sha256:ab" }, on("amd64"));
    equal(edit(old, { image: "web" }), spec({ Image: "web:latest" }, { Placement: {} }));
    const [original, change] = [window.fetch, parseEdit(old, { ...draftOf(old), image: "web:2" })];
    const Platforms = [{ architecture: "arm64", os: "linux" }];
    window.fetch = async () => Response.json({ Descriptor: { digest: "sha256:cd" }, Platforms });
    equal(await resolveImage(old, change).finally(() => (window.fetch = original)), []);
    equal(editedSpec(old, change), spec({ Image: "web:2@sha256:cd" }, on("arm64")));
  },
  async "a private registry's refusal does not end the session"() {
    const original = window.fetch;
    window.fetch = async (url) => Response.json({}, { status: url.pathname.startsWith("/distribution") ? 401 : 200 });
    session.begin("token");
    const warnings = await resolveImage(spec(), { image: "web:2", env: [], limits: {} })
      .finally(() => (window.fetch = original));
    equal([session.token, ...warnings], ["token", "The image exists, but is not pinned: each node resolves its tag."]);
    session.end();
  },
  "a difference names variables and list items, and rounds nothing"() {
    const limit = (digits) => [{ Name: "core", Hard: JSON.rawJSON(digits) }];
    const Mounts = [{ Target: "/a" }, { Target: "/b" }];
    const from = spec({ Env: ["A=1"], Mounts, Ulimits: limit("9007199254740992") });
    const to = spec({ Env: ["B=", "A=1"], Mounts: [{ Target: "/b" }], Ulimits: limit("9007199254740993") });
    equal(changes(from, to), [
      "Env[B]: undefined > ", "Mounts[/a].Target: /a > undefined",
      "Ulimits[core].Hard: 9007199254740992 > 9007199254740993",
    ]);
  },
  "a service's hosts show their certificates, and only plain names are links"() {
    const Hosts = [
      { Host: "a.test", Services: ["web"], Certificate: "acme", ExpiresAt: "2020-01-01T00:00:00Z" },
      { Host: "*.b.test", Services: ["web"], Certificate: "pending", Error: "<b>" },
      { Host: "c.test", Services: ["other"] },
    ];
    const card = hostCard({ Name: "web" }, { Enabled: true, Hosts });
    equal(card.querySelector("tbody").textContent, "a.testExpired*.b.testCertificate pending<b>");
    equal([...card.querySelectorAll("a")].map((link) => link.href), ["https://a.test/"]);
  },
  "only the runtime's prefixes are removed from an error"() {
    equal(errorCause("OCI runtime exec failed: exec failed: unable to start container process: no: unknown"), "no");
    equal(errorCause("No such image: unknown"), "No such image: unknown");
  },
};

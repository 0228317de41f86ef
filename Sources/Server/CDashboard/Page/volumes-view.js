// All volumes that the swarm tracks, and the verdicts of all mounts.
import { targetsCard } from "./backup-target-list.js";
import { card, emptyState, notice, pageHeader } from "./components.js";
import { count } from "./format.js";
import { mountsCard } from "./mounts.js";
import { Pager, queryFilter } from "./paging.js";
import { needsAttention, sortedVolumes, volumeTable } from "./volumes.js";

/** @param {HTMLElement} _root @param {import("./router.js").ViewContext} view */
export function mount(_root, view) {
  const pager = new Pager(100, () => refresh());
  const mounts = mountsCard(view, () => refresh());
  const targets = targetsCard(view, () => refresh.soon());
  const filter = queryFilter(view, "Filter by name", () => refresh());
  const content = () => {
    const all = sortedVolumes();
    if (!all.length) {
      const text = "A named local volume with one writing slot appears here once a task has used it.";
      return card({}, emptyState({ icon: "volumes", title: "No tracked volumes", text }));
    }
    const volumes = all.filter((volume) => filter.matches(volume.ID))
      .sort((a, b) => Number(needsAttention(b)) - Number(needsAttention(a)));
    return [
      all.some((volume) => volume.Awaited) && notice("warn", "Tasks wait for lost data. You can wait for the node, ",
        "restore a backup or start empty: the page of each volume has these choices."),
      filter.toolbar(),
      card({ title: "Tracked volumes", note: count(volumes.length, "volume"), name: "volumes", flush: true },
        volumes.length ? [volumeTable(pager.shown(volumes)), pager.footer(volumes)]
          : emptyState({ icon: "search", title: "No volume matches" })),
    ];
  };
  const refresh = view.live(() => [
    pageHeader({ title: "Volumes", subtitle: "Where the data is, and when it was backed up" }),
    content(), targets(), mounts(),
  ]);
}

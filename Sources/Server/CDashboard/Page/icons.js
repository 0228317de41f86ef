// Line icons on a grid of 24 by 24.
import { h } from "./dom.js";

const ring = "M12 3a9 9 0 1 0 0 18a9 9 0 0 0 0-18z";
/** @type {Record<string, string>} */
const paths = {
  overview: "M3 12h4l3-8l4 16l3-8h4",
  services: "M12 3l9 5l-9 5l-9-5zM3 12.5l9 5l9-5M3 16.5l9 5l9-5",
  stacks: "M12 3l8 4.5v9L12 21l-8-4.5v-9zM4 7.5l8 4.5l8-4.5M12 12v9",
  hosts: `${ring}M3 12h18M12 3c-5 5-5 13 0 18c5-5 5-13 0-18`,
  networks: "M9.5 3h5v5h-5zM3 16h5v5H3zM16 16h5v5h-5zM12 8v4M5.5 16v-4h13v4",
  access: "M3 5h18v14H3zM9 9a2 2 0 1 0 0 4a2 2 0 0 0 0-4zM6.5 16h5M15 10h3M15 14h3",
  nodes: "M4 4h16v6.5H4zM4 13.5h16V20H4zM7.5 7.25h.01M7.5 16.75h.01",
  jobs: "M4 5h16v15H4zM4 10h16M8 3v4M16 3v4M9 15l2 2l4-4",
  scaling: "M3 19h5v-5h5V9h4V5h4",
  volumes: "M4 6a8 3 0 0 0 16 0a8 3 0 0 0-16 0v12a8 3 0 0 0 16 0V6M4 12a8 3 0 0 0 16 0",
  secrets: "M8 11a4.5 4.5 0 1 0 0 9a4.5 4.5 0 0 0 0-9zM11.3 12.3L20 3.5M16.5 7l3 3",
  more: "M4 6h16M4 12h16M4 18h16",
  edit: "M4 20l1-5L16 4l4 4L9 19zM13.5 6.5l4 4",
  map: "M3 9.5h5v5H3zM16 3h5v5h-5zM16 16h5v5h-5zM8 12h4M16 5.5h-4v13h4",
  logs: "M4 6h16M4 10h10M4 14h16M4 18h7",
  events: `${ring}M12 7v5l3 2`,
  audit: "M12 3l8 3v6c0 4-3 7.5-8 9c-5-1.5-8-5-8-9V6zM9 12l2 2l4-4",
  terminal: "M3 5h18v14H3zM7 10l3 2l-3 2M13 15h4",
  ok: `${ring}M8 12.5l2.7 2.7L16 9.5`,
  warn: "M12 3.5l9.5 16.5h-19zM12 10v4M12 17h.01",
  bad: "M8.3 3h7.4L21 8.3v7.4L15.7 21H8.3L3 15.7V8.3zM9.3 9.3l5.4 5.4M14.7 9.3l-5.4 5.4",
  busy: "M12 3a9 9 0 0 1 9 9M21 12a9 9 0 0 1-9 9a9 9 0 0 1-9-9M4.2 7.5h.01M7.5 4.2h.01",
  idle: `${ring}M8.5 12h7`,
  info: `${ring}M12 11v5M12 8h.01`,
  pause: "M9 5v14M15 5v14",
  play: "M7 4.5l12 7.5l-12 7.5z",
  search: "M11 4a7 7 0 1 0 0 14a7 7 0 0 0 0-14zM16 16l5 5",
  close: "M6 6l12 12M18 6L6 18",
  check: "M5 12.5l4.5 4.5L19 7.5",
  chevron: "M9 6l6 6l-6 6",
  arrow: "M5 12h14M13 6l6 6l-6 6",
  add: "M12 5v14M5 12h14",
  remove: "M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13",
  upload: "M12 16V5M7 9l5-5l5 5M5 20h14",
  download: "M12 4v11M7 11l5 5l5-5M5 20h14",
  scale: "M14 4h6v6M10 20H4v-6M20 4l-6 6M4 20l6-6",
  restart: "M20 12a8 8 0 1 1-2.6-5.9L20 8.5M20 3.5v5h-5",
  rollback: "M9 4L4 9l5 5M4 9h10.5a5.5 5.5 0 0 1 0 11H11",
  promote: "M6 12l6-6l6 6M6 18l6-6l6 6",
  drain: "M12 3v11M7.5 10l4.5 4.5l4.5-4.5M4 15v5h16v-5",
  lock: "M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3",
  leave: "M10 4H5v16h5M10 12h11M17 8l4 4l-4 4",
  light: "M12 8a4 4 0 1 0 0 8a4 4 0 0 0 0-8zM12 2v2M12 20v2M2 12h2M20 12h2M5 5l1.4 1.4M17.6 17.6L19 19"
    + "M5 19l1.4-1.4M17.6 6.4L19 5",
  dark: "M20 14.5A8.5 8.5 0 0 1 9.5 4A8.5 8.5 0 1 0 20 14.5z",
  system: "M3 5h18v11H3zM9 20h6M12 16v4",
  user: "M12 4a4 4 0 1 0 0 8a4 4 0 0 0 0-8zM4.5 20.5a7.5 6 0 0 1 15 0",
};

/**
 * A decorative icon. Put a text or an `aria-label` beside it.
 * @param {string} name
 * @returns {SVGElement}
 */
export function icon(name) {
  return h("svg.icon", { viewBox: "0 0 24 24", "aria-hidden": true }, h("path", { d: paths[name] ?? paths.info }));
}

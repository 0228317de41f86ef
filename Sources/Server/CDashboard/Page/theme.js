// The choice between the light, the dark and the system's theme, which the browser remembers.
import { h } from "./dom.js";
import { icon } from "./icons.js";

const storageKey = "swarmd.theme";
const themes = { system: "System theme", light: "Light theme", dark: "Dark theme" };

/** Applies the remembered theme. */
export function restoreTheme() {
  try {
    document.documentElement.dataset.theme = localStorage.getItem(storageKey) ?? "system";
  } catch {
    document.documentElement.dataset.theme = "system";
  }
}

/** @param {string} theme */
function choose(theme) {
  document.documentElement.dataset.theme = theme;
  for (const choice of document.querySelectorAll("[data-theme-choice]")) {
    choice.setAttribute("aria-pressed", String(choice.getAttribute("data-theme-choice") === theme));
  }
  try {
    localStorage.setItem(storageKey, theme);
  } catch {
    // Without storage, the choice lasts until the page is reloaded.
  }
}

/** @returns {HTMLElement} */
export function themeSwitch() {
  const choices = Object.entries(themes).map(([theme, title]) => h("button", {
    type: "button", title, "aria-label": title, "data-theme-choice": theme,
    "aria-pressed": theme === document.documentElement.dataset.theme, onclick: () => choose(theme),
  }, icon(theme)));
  return h("div.segmented", { role: "group", "aria-label": "Theme" }, choices);
}

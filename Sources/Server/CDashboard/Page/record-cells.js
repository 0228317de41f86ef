// The cells that the tables of events and of audit records share.
import { h } from "./dom.js";
import { clock, dateTime, now } from "./format.js";

const dayFormat = new Intl.DateTimeFormat(undefined, { month: "short", day: "numeric" });

/** The time of day, with the date unless it is today. @param {string | number} time @returns {HTMLElement} */
export function timeCell(time) {
  const date = new Date(time);
  const isToday = date.toDateString() === new Date(now()).toDateString();
  return h("time.record-time", { title: dateTime(time) }, !isToday && `${dayFormat.format(date)}, `, clock(time));
}

/** Control characters become visible, so that a name cannot look like two. @param {string} text @returns {string} */
export function visible(text) {
  return text.replace(/[\p{Cc}\p{Bidi_Control}]/gu, (character) =>
    character < " " ? String.fromCharCode(0x2400 + character.charCodeAt(0)) : "\ufffd");
}

import { equal, randomNumbers } from "/check.js";
import { Emulator } from "/page/terminal-emulator.js";
import { encodeKey, encodePaste } from "/page/terminal-keys.js";
import { TerminalRenderer } from "/page/terminal-renderer.js";
import { SCROLLBACK_MAX, textOf } from "/page/terminal-screen.js";

/** A terminal of 4 rows and 10 columns. In `output`, "^" stands for the escape character. @param {string} output */
function terminal(output = "") {
  const replies = [];
  const emulator = new Emulator(4, 10, (text) => replies.push(text));
  const { screen } = emulator;
  // One byte at a time, so that every character and sequence is split.
  const write = (/** @type {string} */ text) => {
    for (const byte of new TextEncoder().encode(text.replaceAll("^", "\x1b"))) emulator.write(Uint8Array.of(byte));
  };
  write(output);
  return { emulator, screen, replies, write, shown: () => screen.lines.map(textOf).join("|") };
}

const FOUR = "a\r\nb\r\nc\r\nd";
/** @param {Record<string, string>} cases The rows that each output leaves. */
const expectScreens = (cases) =>
  Object.entries(cases).forEach(([output, rows]) => equal([output, terminal(output).shown()], [output, rows]));

export default {
  "a full row wraps only at the next character": () => expectScreens({
    "0123456789\r\nx": "0123456789|x||",
    "0123456789x": "0123456789|x||",
    "^[?7l0123456789xy": "012345678y|||",
  }),
  "the cursor moves within the screen": () => expectScreens({
    "^[2;3Hx^[Ay^[2Bz^[99Dw": "   y|  x|w   z|",
    "^[99;99Hx^[Hy": "y|||         x",
    "ab\bc\td\t\te": "ac      de|||",
    "a^7^[3;3Hb^8c": "ac||  b|",
  }),
  "cells are erased, inserted and deleted": () => expectScreens({
    "abcdef^[3G^[K": "ab|||",
    "abcdef^[3G^[1K": "   def|||",
    "abcdef^[3G^[2X": "ab  ef|||",
    "abcdef^[3G^[2P": "abef|||",
    "0123456789^[3G^[2@": "01  234567|||",
    "ac^[2G^[4hb": "abc|||",
    [`${FOUR}^[2;2H^[J`]: "a|b||",
    [`${FOUR}^[2;1H^[1J`]: "||c|d",
  }),
  "a scroll region keeps the other rows still": () => expectScreens({
    [`${FOUR}^[2;3r^[3;1H\nx`]: "a|c|x|d",
    [`${FOUR}^[2;3r^[2;1H^Mx`]: "a|x|b|d",
    [`${FOUR}^[1;3r^[2;1H^[L`]: "a||b|d",
    [`${FOUR}^[1;3r^[99M`]: "|||d",
  }),
  "wide and combining characters keep their columns": () => expectScreens({
    "日e\u0301^[4Gx": "日e\u0301x|||",
    "012345678日": "012345678|日||",
    "日本^[2Gx": " x本|||",
    "^(0lqk^(Bq": "┌─┐q|||",
  }),
  "titles, clipboard requests and overlong sequences are discarded"() {
    const { shown, replies } = terminal(`^]0;title\x07a^]52;c;?^\\b^P$qm^\\c^[${"1;".repeat(999)}Hd^[21t`);
    equal([shown(), replies], ["abcd|||", []]);
  },
  "the cursor's position is reported": () => equal(terminal("^[2;5H^[6n").replies, ["\x1b[2;5R"]),
  "colours come from the palette, the cube or their channels"() {
    const styles = terminal("^[1;31ma^[22;38;5;196;104mb^[38:2::1:2:3mc^[0;48;2;4;5;6;4md^[me").screen.lines[0].styles;
    equal(styles.slice(0, 5).map((style) => [style.foreground, style.background, style.bold, style.underline]), [
      [1, null, true, false], ["rgb(255, 0, 0)", 12, false, false], ["rgb(1, 2, 3)", 12, false, false],
      [null, "rgb(4, 5, 6)", false, true], [null, null, false, false],
    ]);
  },
  "the main screen returns after the alternate one, also after a resize"() {
    const { screen, write, shown } = terminal(`${FOUR}^[?1049h^[H1\n\n\n\n\n2`);
    equal([shown(), screen.scrollback], ["||| 2", []]);
    screen.resize(2, 12);
    write("^[?1049l!");
    equal([shown(), screen.scrollback.map(textOf)], ["c|d!", ["a", "b"]]);
  },
  "the scrollback keeps the newest lines"() {
    const { screen } = terminal(Array.from({ length: 2100 }, (_, number) => number).join("\r\n"));
    equal([screen.scrollback.length, textOf(screen.scrollback.at(-1))], [SCROLLBACK_MAX, "2095"]);
  },
  "random sequences leave a whole grid, which the renderer shows"() {
    const random = randomNumbers(1);
    const { emulator, screen, write } = terminal();
    const container = document.createElement("div");
    const renderer = new TerminalRenderer(container);
    const pieces = ["x", "日", "\u0301", "\n", "\r", "\b", "\t", "^M", "^7", "^8", "^[?1049h", "^[?1049l",
      "^[4h", "^[4l"];
    for (let step = 0; step < 3000; step++) {
      const command = `^[${random(12)};${random(12)}${"ABCDHJKLMPSTX@brm"[random(17)]}`;
      write(random(3) ? pieces[random(pieces.length)] : command);
      if (random(100) === 0) screen.resize(2 + random(6), 10 + random(4));
      equal(screen.lines.map((line) => line.cells.length), Array(screen.rows).fill(screen.columns));
      if (random(20) > 0) continue;
      renderer.draw(emulator);
      const lines = screen.isAlternate ? screen.lines : [...screen.scrollback, ...screen.lines];
      equal([...container.children].map((row) => row.textContent.trimEnd()), lines.map(textOf));
    }
  },
  "keys are encoded as in xterm"() {
    const keys = [{ key: "ArrowUp" }, { key: "ArrowLeft", ctrlKey: true }, { key: "c", ctrlKey: true },
      { key: "b", altKey: true }, { key: "Delete" }, { key: "F1" }];
    equal(keys.map((key) => encodeKey(key, false)), ["\x1b[A", "\x1b[1;5D", "\x03", "\x1bb", "\x1b[3~", "\x1bOP"]);
    equal(encodeKey({ key: "ArrowUp" }, true), "\x1bOA");
  },
  "text, AltGr, paste and Shift+Tab are left to the browser"() {
    const keys = [{ key: "a" }, { key: "@", ctrlKey: true, altKey: true }, { key: "v", ctrlKey: true },
      { key: "Tab", shiftKey: true }];
    equal(keys.map((key) => encodeKey(key, false)), [null, null, null, null]);
  },
  "pasted text cannot end its bracket": () =>
    equal(encodePaste("a\r\n\tb\x1b[201~\x03", true), "\x1b[200~a\r\tb[201~\x1b[201~"),
};

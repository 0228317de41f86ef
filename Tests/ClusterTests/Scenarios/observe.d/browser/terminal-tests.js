import { equal } from "/check.js";
import { OutputFilter } from "/page/escapes.js";

/** @param {Record<string, string>} cases What passes of each output, whole and byte by byte. "^" is the escape. */
function expectPassed(cases) {
  for (const [output, passed] of Object.entries(cases)) {
    const bytes = new TextEncoder().encode(output.replaceAll("^", "\x1b"));
    for (const parts of [[bytes], [...bytes].map((byte) => Uint8Array.of(byte))]) {
      const filter = new OutputFilter();
      const text = parts.map((part) => filter.pass(part, { rows: 4, cols: 10 })).join("");
      equal([output, text.replaceAll("\x1b", "^")], [output, passed]);
    }
  }
}

export default {
  "text, colours and the cursor's commands pass"() {
    const output = "日é\r\n^[1;38;5;196m^[38:2::1:2:3m^[2;3H^[K^7^(0q^(B^[?1049h^[6n";
    expectPassed({ [output]: output });
  },
  "titles, links, clipboard requests and overlong sequences are discarded": () => expectPassed({
    "^]0;title\x07a^]52;c;?^\\b^P$qm^\\c^]8;;https://a.example\x07d": "abcd",
    [`^]0;${"x".repeat(999)}\x07a^[${"1;".repeat(999)}Hb`]: "ab",
    "\u009d0;a\u009b9L": "0;a9L",
  }),
  "no sequence forms around a discarded one": () => expectPassed({
    "^^]0;\x07]0;a": "]0;a",
    "^[9\n99L": "\n99L",
    "^[9\x7f99L": "99L",
  }),
  "counts end at the screen's size": () => expectPassed({ "^[2147483647L^[99999999999999999999b": "^[4L^[10b" }),
  "programs get no mouse events": () => expectPassed({ "^[?1000;25;1006h^[?1004h^[>4;2m^[?u": "^[?25h" }),
  "a cell takes few combining marks": () => expectPassed({
    [`e${"\u0301^[m".repeat(9)}`]: `e${"\u0301^[m".repeat(8)}^[m`,
    "ab\b\u0301c^[2G\u200b": "ab\bc^[2G",
  }),
};

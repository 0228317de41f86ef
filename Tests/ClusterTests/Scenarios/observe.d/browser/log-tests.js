import { equal } from "/check.js";
import { describe } from "/page/event-text.js";
import { CHARACTERS_MAX, LINES_MAX, LogBuffer } from "/page/log-buffer.js";
import { LINE_BYTES_MAX, LogDecoder } from "/page/log-decoder.js";
import { highlight, runsOf, searchPattern } from "/page/log-text.js";

const TIME = "2027-01-15T08:00:12.000000001Z";
const PREFIX = `${TIME} com.docker.swarm.node.id=n,com.docker.swarm.service.id=s,com.docker.swarm.task.id=t,tag=a+b `;

/** @param {string} text */
const bytesOf = (text) => new TextEncoder().encode(text);
/** @param {string} raw */
const plain = (raw) => runsOf(raw).map((run) => run.text).join("");
/** @param {number} time @param {string} raw */
const record = (time, raw) => ({ time: String(time).padStart(9), task: "t", node: "n", isError: false, raw });

/** @param {number} stream @param {string} text @returns {number[]} */
function frame(stream, text) {
  const body = bytesOf(`${PREFIX}${text}\n`);
  return [stream, 0, 0, 0, 0, 0, body.length >> 8, body.length & 255, ...body];
}

export default {
  "frames are decoded wherever the stream is split"() {
    const bytes = Uint8Array.from([...frame(1, "é 日"), ...frame(2, "")]);
    for (let split = 0; split <= bytes.length; split++) {
      const decoder = new LogDecoder(true);
      equal([...decoder.write(bytes.subarray(0, split)), ...decoder.write(bytes.subarray(split))], [
        { time: TIME, task: "t", node: "n", isError: false, raw: "é 日", isCut: false },
        { time: TIME, task: "t", node: "n", isError: true, raw: "", isCut: false },
      ]);
    }
  },
  "a line cannot claim another task"() {
    const forged = PREFIX.replace("task.id=t", "task.id=other");
    const [line] = new LogDecoder(false).write(bytesOf(`${PREFIX}${forged}\r\n${PREFIX}unfinished`));
    equal([line.task, line.raw], ["t", forged]);
  },
  "a long line is cut, and the next one is whole"() {
    const lines = new LogDecoder(true).write(Uint8Array.from([...frame(1, "x".repeat(40000)), ...frame(1, "next")]));
    equal(lines.map((line) => [line.raw.length, line.isCut]), [[LINE_BYTES_MAX - PREFIX.length, true], [4, false]]);
  },
  "escapes are dropped, and cannot hide or reorder text"() {
    equal(plain("\x1b[2J\x1b[8ma\x1b]8;;https://a.example\x1b\\b\x1b]0;title\x07c"), "abc");
    equal(plain("a\rb\bc\u202ed\te"), "a␍b␈c\ufffdd\te");
    equal(plain("a\x1b]0;no end"), "a␛]0;no end");
  },
  "a line keeps bold text and the theme's colours"() {
    const runs = runsOf("\x1b[1;31ma\x1b[22;38;5;9;104mb\x1b[38:2::1:2:3mc\x1b[92;48;2;1;31;0md\x1b[me");
    equal(runs.map((run) => [run.text, run.colour, run.isBold]),
      [["a", 1, true], ["b", 9, false], ["c", null, false], ["d", 10, false], ["e", null, false]]);
  },
  "a match is literal, and may span colours"() {
    const runs = highlight(runsOf("a.\x1b[31mB axb"), searchPattern("A.b"));
    equal(runs.map((run) => [run.text, run.colour, run.isMatch]),
      [["a.", null, true], ["B", 1, true], [" axb", 1, false]]);
  },
  "the buffer sorts by time, and searches the text without its escapes"() {
    const buffer = new LogBuffer();
    buffer.add([record(2, "b\x1b[1mx"), record(3, "c")]);
    buffer.add([record(1, "bx")]);
    equal(buffer.select({ pattern: searchPattern("bx") }).map((line) => +line.time), [1, 2]);
    equal([buffer.select({ node: "other" }), buffer.select({ errorsOnly: true }), buffer.isFull], [[], [], false]);
  },
  "the buffer keeps the newest lines within both limits"() {
    const buffer = new LogBuffer();
    buffer.add(Array.from({ length: LINES_MAX + 5 }, (_, time) => record(time, "x")));
    equal([buffer.lines.length, +buffer.lines[0].time, buffer.isFull], [LINES_MAX, 5, true]);
    buffer.add(Array.from({ length: 500 }, () => record(99999, "x".repeat(10000))));
    equal(buffer.lines.length, CHARACTERS_MAX / 10000);
  },
  "an event is named after its main change, and a container's labels are no changes"() {
    const summary = (/** @type {string} */ Type, /** @type {object} */ Attributes) => {
      const { tone, title, detail } = describe({ Type, Action: "update", Actor: { ID: "i", Attributes }, timeNano: 1 });
      return [tone, title, detail];
    };
    equal(summary("service", { "updatestate.new": "paused", "image.old": "a", "image.new": "b" }),
      ["warn", "Update paused", "image a → b"]);
    equal(summary("container", { "state.new": "down" }), ["idle", "Updated", ""]);
  },
};

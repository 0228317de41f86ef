// Checks the terminal's widget in the dashboard's own page, which has xterm.js and the Content-Security-Policy.

const FOUR = "a\r\nb\r\nc\r\nd";
/** The rows that each output leaves on a screen of 4 rows and 10 columns. "^" stands for the escape character. */
const SCREENS = {
  "0123456789\r\nx": "0123456789|x||",
  "0123456789x": "0123456789|x||",
  "^[2;3Hx^[Ay^[2Bz^[99Dw": "   y|  x|w   z|",
  "^[99;99Hx^[Hy": "y|||         x",
  "a^7^[3;3Hb^8c": "ac||  b|",
  "abcdef^[3G^[2X": "ab  ef|||",
  "0123456789^[3G^[2@": "01  234567|||",
  [`${FOUR}^[2;2H^[J`]: "a|b||",
  [`${FOUR}^[2;3r^[3;1H\nx`]: "a|c|x|d",
  [`${FOUR}^[2;3r^[2;1H^Mx`]: "a|x|b|d",
  [`${FOUR}^[1;3r^[2147483647M`]: "|||d",
  [`${FOUR}^[2T`]: "||a|b",
  "日e\u0301^[4Gx": "日e\u0301x|||",
  "😀^[3Gx": "😀x|||",
  "012345678日": "012345678|日||",
  "^(0lqk^(Bq": "┌─┐q|||",
  [`${FOUR}^[?1049h^[H1\n\n\n\n\n2^[?1049l!`]: "a|b|c|d!",
};

/** @returns {Promise<string[]>} The failures. */
// eslint-disable-next-line no-unused-vars
async function checkWidget() {
  const { TerminalWidget } = await import("/terminal-widget.js");
  const failures = [];
  const expect = (name, found, wanted) => found === wanted || failures.push(JSON.stringify({ name, found, wanted }));
  const stop = new AbortController();
  let sent = "";
  const widget = new TerminalWidget({ signal: stop.signal, onInput: (text) => (sent += text), onResize() {} });
  const { element } = widget;
  const write = (text) => widget.write(new TextEncoder().encode(text.replaceAll("^", "\x1b")));
  const rows = () => [...element.querySelectorAll(".xterm-accessibility-tree > div")];
  const shown = () => rows().map((row) => row.textContent.replace("Blank line", "").trimEnd()).join("|");
  /** The screen is drawn later. */
  async function see(name, look, wanted) {
    for (let tries = 0; tries < 500 && look() !== wanted; tries++) await new Promise((done) => setTimeout(done, 20));
    expect(name, look(), wanted);
  }
  function expectSent(output, action, wanted) {
    widget.start();
    sent = "";
    write(output);
    action(element.querySelector("textarea"));
    expect(output, sent.replaceAll("\x1b", "^"), wanted);
  }

  Object.assign(element.style, { position: "fixed", top: 0, width: "90px", height: "78px", background: "#000" });
  document.body.append(element);
  widget.start();
  const rowHeight = element.querySelector(".xterm-screen").clientHeight / widget.size.rows;
  async function resize(count) {
    element.style.height = `${(count + 0.5) * rowHeight}px`;
    await see("the rows", () => widget.size.rows, count);
  }
  await resize(4);
  widget.start();
  await resize(2);
  write(`^[?1049h${FOUR}`);
  await resize(4);
  write("^[4;1He");
  await see("the alternate screen after a resize", () => shown().split("|")[3], "e");
  for (const [output, wanted] of Object.entries(SCREENS)) {
    widget.start();
    write(output);
    await see(output, shown, wanted);
  }

  widget.start();
  write(Array.from({ length: 2100 }, (_, number) => number).join("\r\n"));
  await see("the scrollback", () => rows()[3].ariaSetSize, "2004");
  widget.start();
  write("x ".repeat(100000) + "^[H^[2J^[38;5;196;48;5;196m#");
  await see("a long line", shown, "#|||");
  expect("its announcement", element.querySelector(".live-region").textContent.length < 1100, true);
  const pixel = () => element.querySelector(".xterm-text-layer").getContext("2d").getImageData(3, 7, 1, 1).data.join();
  await see("a colour", pixel, "255,0,0,255");

  const clipboardData = new DataTransfer();
  clipboardData.setData("text/plain", "a\r\n\tb\x1b[201~\x03");
  const paste = (field) => field.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true }));
  const press = (key) => (field) => field.dispatchEvent(new KeyboardEvent("keydown", key));
  expectSent("^[?2004h", paste, "^[200~a\r\tb[201~^[201~");
  expectSent("", paste, "a\r\tb[201~");
  expectSent("^[2;5H^[6n", () => {}, "^[2;5R");
  expectSent("^]0;title\x07^[21t^]52;c;?^\\^P$q\rid\r^\\^P+q\rid\r^\\^]11;?\x07", () => {}, "");
  expectSent("^[?1h", () => widget.press(38), "^OA");
  expectSent("", () => widget.press(38), "^[A");
  expectSent("", press({ key: "ArrowLeft", keyCode: 37, ctrlKey: true }), "^[1;5D");
  expectSent("", press({ key: "b", keyCode: 66, altKey: true }), "^b");

  let seed = 1;
  const random = (bound) => (seed = (seed * 48271) % 2147483647) % bound;
  const pieces = ["x", "日", "\u0301", "\n", "\r", "\b", "\t", "^M", "^7", "^8", "^[?1049h", "^[?1049l", "^[4h", "^[4l"];
  for (let step = 0; step < 20000; step++) {
    const command = `^[${random(12)};${random(12)}${"ABCDEFGHIJKLMPSTXZ@bdrm"[random(23)]}`;
    write(random(3) ? pieces[random(pieces.length)] : command);
    if (random(100) > 0) continue;
    Object.assign(element.style, { width: `${99 + random(30)}px`, height: `${40 + random(80)}px` });
    await new Promise(requestAnimationFrame);
  }
  write("^cwhole");
  await see("random sequences", () => shown().replaceAll("|", ""), "whole");
  stop.abort();
  element.remove();
  return failures;
}

"""Works the page with key events alone. Scripts only read it."""

from chromium import CONTROL, ENTER, ESCAPE, SHIFT, TAB, wait
from harness import browser

END, UP, DOWN, BACKSPACE = "\ue010", "\ue013", "\ue015", "\ue003"
# How many presses of Tab lead to the control with a name, or null if there is none. Negative ones go backwards.
DISTANCE = """
const scope = [...document.querySelectorAll("dialog[open]")].at(-1) ?? document;
const stops = [...scope.querySelectorAll("a[href], button, input, select, textarea, summary, [tabindex]")]
  .filter((each) => each === document.activeElement
    || (each.tabIndex >= 0 && each.checkVisibility() && !each.matches("[type=radio]:not(:checked)")));
const name = (each) => (each.ariaLabel ?? (each.labels?.[0] ?? each).textContent).trim();
const [from, to] = [stops.indexOf(document.activeElement), stops.findLastIndex((each) => name(each) === arguments[0])];
return to < 0 ? null : from < 0 ? 1 : to - from;
"""
# The text of the field or editor that has the focus, before and after the cursor.
AROUND = """
const field = document.activeElement, view = field.closest(".CodeMirror")?.CodeMirror;
const [text, at] = view ? [view.getValue(), view.indexFromPos(view.getCursor())] : [field.value, field.selectionEnd];
return [text.slice(0, at), text.slice(at)];
"""


def reach(name: str) -> None:
    def step() -> bool:
        if distance := browser.run(DISTANCE, name):
            if browser.texts(".CodeMirror-focused"):
                browser.type(ESCAPE)
            browser.type(TAB * abs(distance), holding=SHIFT if distance < 0 else "")
            distance = browser.run(DISTANCE, name)
        return distance == 0

    wait(f"the focus on {name!r}", step)


def press(*names: str) -> None:
    for name in names:
        reach(name)
        browser.type(ENTER)


def value() -> str:
    return "".join(browser.run(AROUND))


def fill(name: str, text: str) -> None:
    reach(name)
    browser.type("a", holding=CONTROL)
    browser.type(text.replace("\n", ENTER))


def edit(name: str, ending: str, keys: str) -> int:
    """Types at the end of the first line with that ending, and returns the line's number."""
    reach(name)
    wanted = next(index for index, line in enumerate(value().split("\n")) if line.endswith(ending))
    current = browser.run(AROUND)[0]
    distance = wanted - current.count("\n")
    browser.type(DOWN * distance + UP * -distance + END + keys.replace("\n", ENTER))
    return wanted + 1


def replace(name: str, ending: str, text: str) -> int:
    return edit(name, ending, BACKSPACE * len(ending) + text)

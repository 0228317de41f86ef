import { equal, randomNumbers } from "/check.js";
import { activityOf, linksOf } from "/page/map-graph.js";
import { BOX, layOut } from "/page/map-layout.js";

/** @param {string} text Such as "a>b b>c". */
const linksIn = (text) => text.split(" ").map((pair) => ({ from: pair.split(">")[0], to: pair.split(">")[1] }));

/** 100 services, with cycles. */
function largeGraph() {
  const random = randomNumbers(7);
  const pairs = Array.from({ length: 160 }, (_, index) => `s${index % 100}>s${(index + 1 + random(99)) % 100}`);
  return linksIn([...new Set(pairs)].join(" "));
}

export default {
  "callers are left of their targets"() {
    const { boxes } = layOut(linksIn("web>api api>db web>db job>db db>db"), 1000);
    const [web, api, db, job] = ["web", "api", "db", "job"].map((key) => boxes.get(key).x);
    equal([web < api, api < db, job], [true, true, api]);
  },
  "the order of the links does not change the picture"() {
    const [first, second] = [largeGraph(), largeGraph().reverse()].map((links) => layOut(links, 1000));
    equal([[...first.boxes], first.paths], [[...second.boxes], second.paths]);
  },
  "boxes do not overlap, and links pass between them"() {
    const { boxes, paths, width, height } = layOut([...largeGraph(), ...linksIn("x>y y>x z>w v>v")], 1000);
    equal(boxes.size, 105);
    const boxesAt = (/** @type {{x: number, y: number}} */ { x, y }) => [...boxes]
      .filter(([, box]) => x >= box.x && x <= box.x + BOX.width && y >= box.y && y <= box.y + BOX.height)
      .map(([key]) => key);
    for (const [key, { x, y }] of boxes) {
      equal([boxesAt({ x, y }), x >= 0 && y >= 0 && x + BOX.width <= width && y + BOX.height <= height], [[key], true]);
    }
    for (const { from, to, points } of paths) equal(points.flatMap(boxesAt), [from, to]);
  },
  "the links of a stack's services are summed"() {
    const services = new Map(["a_x", "a_y", "b_x"].map((Name) => [Name, { Name, Stack: Name[0] }]));
    const Edges = [{ From: "a_x", To: "b_x", Recent: 1 }, { From: "a_y", To: "b_x", Recent: 2 }];
    const links = linksOf({ Edges }, services, true);
    equal(links.map((link) => [...link.ends.map((end) => end.stack), link.recent]), [["a", "b", 3]]);
  },
  "a refusal joins the link of the same services, and a removed service has none"() {
    const services = new Map([["1", { Name: "web" }], ["2", { Name: "db" }]]);
    const links = linksOf({
      Edges: [
        { From: "1", To: "2", Ports: ["80/tcp"], Recent: 2 }, { From: "1", To: "3" }, { From: "outside", To: "1" },
      ],
      Refused: [{ From: "1", To: "2", Ports: ["22/tcp"] }],
    }, services);
    equal(links.map((link) => [link.ends[0].name, link.ends[1].name, link.ports, activityOf(link)]),
      [["web", "db", ["80/tcp"], "refused"], ["Clients", "web", [], "quiet"]]);
  },
};

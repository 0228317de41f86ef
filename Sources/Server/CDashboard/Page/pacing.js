// Limits how much of the browser's time goes to drawing, so that a flood of output is still read quickly.

/** After a drawing, the pause is this many times as long as the drawing took, up to the limit. */
const PAUSE = { factor: 4, millisecondsMax: 1000 };

/**
 * @param {() => void} draw
 * @param {number} [leastMilliseconds] The shortest pause between two drawings.
 * @returns {() => void} Asks for a drawing. Requests that come before it are merged.
 */
export function paced(draw, leastMilliseconds = 0) {
  let isScheduled = false;
  let nextAt = 0;
  const run = () => {
    isScheduled = false;
    const startedAt = performance.now();
    draw();
    const pause = Math.min((performance.now() - startedAt) * PAUSE.factor, PAUSE.millisecondsMax);
    nextAt = performance.now() + Math.max(pause, leastMilliseconds);
  };
  return () => {
    if (isScheduled) return;
    isScheduled = true;
    setTimeout(() => requestAnimationFrame(run), Math.max(0, nextAt - performance.now()));
  };
}

// The chart's style sheet and line styles. A constructed sheet needs no exception in a Content Security Policy.

const tint = (percent: number) => `color-mix(in srgb, currentColor ${percent}%, transparent)`;

// A rule outside all layers would override a layered utility class, such as `hidden`. Tailwind has a layer `base`.
const css = `
@layer base { :where(streamld-chart:not([hidden], .hidden)) { display: flex } }
:where(streamld-chart) { flex-direction: column; gap: .5em; min-width: min(16em, 100%) }
.streamld-row { display: flex; flex-wrap: wrap; align-items: center; gap: 0 .75em; overflow-wrap: anywhere }
.streamld-state::before { content: ""; display: inline-block; margin-inline-end: .4em; border: .25em solid #999;
  border-radius: 50%; vertical-align: .1em }
.streamld-state[data-state=live]::before { border-color: #2a9d5c }
.streamld-state:is([data-state=disconnected], [data-state=retrying], [data-state=stopped])::before {
  border-color: #e5484d }
.streamld-guesses { font-size: .85em }
.streamld-row > span:empty { display: none }
.streamld-notice { padding: .4em .75em; border-radius: .3em; background: ${tint(7)}; overflow-wrap: anywhere }
.streamld-notice:empty, .streamld-empty:empty { display: none }
.streamld-empty { margin: auto; padding: 3em 0 }
.streamld-figure { display: flex; flex: 1 0 auto; flex-direction: column }
.streamld-title { margin-inline-end: auto; font-weight: 600 }
.streamld-summary, .streamld-value { font-variant-numeric: tabular-nums }
.streamld-value { flex: none; min-width: 3ch; font-weight: 600 }
.streamld-legend { display: flex; flex-wrap: wrap; gap: 0 1em; margin-bottom: .75em }
.streamld-entry, .streamld-reset:not([hidden]) { all: unset; display: flex; align-items: center; gap: .4em;
  min-height: 28px; overflow-wrap: anywhere; cursor: pointer }
.streamld-reset:not([hidden]) { padding: 0 .6em; border: 1px solid ${tint(50)}; border-radius: .3em }
.streamld-entry[aria-pressed=false] { text-decoration: line-through }
.streamld-entry svg { flex: none; width: 24px; height: 4px; stroke-width: 3 }
.streamld-entry[aria-pressed=false] svg, streamld-chart[aria-busy=true] canvas { opacity: .3 }
streamld-chart :is(button, [tabindex]):focus-visible { outline: 2px solid; outline-offset: -2px }
.streamld-plot { flex: 1 0 var(--streamld-plot-height, 14em); contain: strict; direction: ltr;
  -webkit-user-select: none; user-select: none }
.streamld-plot .u-wrap { position: relative }
.streamld-plot :is(.u-over, .u-under, .u-axis) { position: absolute }
.streamld-plot canvas { display: block; width: 100%; height: 100% }
.streamld-cursor { position: absolute; inset: 0; cursor: crosshair; touch-action: pan-y pinch-zoom }
.streamld-cursor:focus-visible::after { content: attr(aria-description); position: absolute; top: 2px; left: 2px;
  padding: 0 .4em; background: Canvas; color: CanvasText; font-size: .85em }
.streamld-selection { position: absolute; height: 100%; border-left: 1px solid ${tint(60)}; background: ${tint(15)} }
`;

let sheet: CSSStyleSheet | undefined;

/** The root is a shadow root if the chart is part of another component. */
export function adoptStyles(element: Element): void {
  if (!sheet) {
    sheet = new CSSStyleSheet();
    sheet.replaceSync(css);
  }
  const root = element.getRootNode() as Document | ShadowRoot;
  if (!root.adoptedStyleSheets.includes(sheet))
    root.adoptedStyleSheets = [...root.adoptedStyleSheets, sheet];
}

const colours =
  "#1f77d0 #e06c00 #1a9850 #d62f3a #9254de #0aa0b0 #d948a8 #9c8f00 #96572a #6b7fb8".split(" ");
const dashes = [[], [7, 4], [2, 3], [10, 3, 2, 3], [16, 5]];

/** A share of the text colour makes a line darker on a light page, and lighter on a dark one. */
export const lineStyle = (index: number, textColour: string) => ({
  colour: `color-mix(in srgb, ${colours[index % colours.length]} 88%, ${textColour})`,
  dash: dashes[Math.floor(index / colours.length)] ?? [],
});

// Explains what the chart has guessed, and what the user can set or publish to get a better chart.

import type { Choices } from "./defaults.js";
import { numberOf } from "./payload.js";
import type { Sample } from "./sample.js";
import { formatList, type Settings, selectorSeparator } from "./settings.js";
import { findPossibleSource } from "./sources.js";
import { fieldName } from "./text.js";
import type { ChartChoices } from "./types.js";

/** The titles and the axis already show the fields and the period. */
export function describeGuesses(settings: Settings, { by, time }: ChartChoices): string {
  const guesses = [
    !settings.by && by.length > 0 && `series by ${by.map(fieldName).join(", ")}`,
    !settings.time && time !== "stored" && `time from ${fieldName(time)}`,
  ].filter(Boolean);
  return guesses.length > 0 ? `Automatic: ${guesses.join("; ")}` : "";
}

export function advise(settings: Settings, sample: Sample, choices: Choices): string[] {
  const { fields, by, available, omitted } = choices;
  const sentences = fields.flatMap((field) => {
    const values = sample.values(field);
    if (values.length === 0 || values.some((value) => numberOf(value) !== null)) return [];
    const example = JSON.stringify(values.at(-1)).slice(0, 40);
    const remedy = typeof values[0] === "boolean" ? "1 and 0" : "numbers without a unit";
    return `The values of ${fieldName(field)}, such as ${example}, are not numbers. Publish ${remedy}.`;
  });
  const [field] = fields;
  const source =
    !settings.by && field !== undefined && findPossibleSource(sample, available.by, by, field);
  if (source)
    sentences.push(
      `A line may combine several sources. To split it by ${fieldName(source)}, ` +
        `set by="${formatList([...by, source], selectorSeparator)}". To keep it, set by="${formatList(by, selectorSeparator) ?? "none"}".`,
    );
  const time = !settings.time && fields.find((name) => available.time.includes(name));
  if (time) sentences.push(`If ${fieldName(time)} is the time of an event, set time="${time}".`);
  if (
    available.time.some(
      (name) => name.endsWith("/1") && available.time.includes(name.replace(/1$/, "0")),
    )
  )
    sentences.push(
      "An event has a list of times, but is drawn as one sample. Publish one event per time.",
    );
  else if (omitted.length > 0)
    sentences.push(`Set field to draw other numbers, such as ${omitted.slice(0, 8).join(", ")}.`);
  const array = sample.objectArray;
  if (array !== undefined && !settings.fields) {
    const each = array.split("/").map(encodeURIComponent).join("/") || "element";
    sentences.push(
      `Arrays of objects are not drawn. Publish with ?each=${each} to store one event per element.`,
    );
  }
  return sentences;
}

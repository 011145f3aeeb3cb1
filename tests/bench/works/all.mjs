// What is measured, against what, and what the project wants. A work has `contenders(gateways)`, which is told the
// builds of streamld that take part; `limit`, the label of the program that all are compared with; and `goals`.

import { fanoutWorks } from "./fanout.mjs";
import { latencyWorks } from "./latency.mjs";
import { publishWorks } from "./publish.mjs";
import { readerWorks } from "./readers.mjs";
import { replayWorks } from "./replay.mjs";
import { tlsWorks } from "./tls.mjs";

export const works = [...fanoutWorks, ...publishWorks, ...replayWorks, ...latencyWorks, ...readerWorks, ...tlsWorks];

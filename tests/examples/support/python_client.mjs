// Lets a page of the manual import the Python client from the source tree. python.test.mjs tests the installation.

import { fileURLToPath } from "node:url";

const source = fileURLToPath(new URL("../../../web/python", import.meta.url));

export const usePythonClient = (page) => page.shell(`export PYTHONPATH='${source}'`);

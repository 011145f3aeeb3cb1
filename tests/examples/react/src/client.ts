// The application's only client. All hooks use it, so that they share a connection.

import { createClient } from "@streamld/client";

// Without a `url` option, the client connects to the page's origin.
export const client = createClient();

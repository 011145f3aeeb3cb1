// Serves the page and its API. It listens only on loopback, because the login has no password.

import express, { type ErrorRequestHandler } from "express";
import { api } from "./api.ts";
import { setting } from "./settings.ts";

const port = Number(setting("PORT"));

const sendError: ErrorRequestHandler = (error, _request, response, _next) => {
  const status = error.status ?? 500;
  if (status >= 500) console.error(error);
  response.status(status).json({ message: status < 500 ? error.message : "The backend failed." });
};

express()
  .use(express.static("data/page"))
  .use("/api", express.json(), api)
  .use(sendError)
  .listen(port, "127.0.0.1", (error) => {
    if (error) {
      console.error(`Cannot start the backend: ${error.message}. Set PORT to use another port.`);
      process.exit(1);
    }
    console.log(`\nOpen http://127.0.0.1:${port} in two tabs. Press Ctrl-C to stop.`);
  });

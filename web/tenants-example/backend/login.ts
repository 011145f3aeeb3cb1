// A demo login WITHOUT A PASSWORD, whose sessions last until the backend stops.
// Replace this file with the login of your application.

import { randomUUID } from "node:crypto";
import type { Request } from "express";
import { HttpError } from "./http_error.ts";

const usersBySession = new Map<string, string>();

/** Returns the ID of a new session. */
export function logIn(user: unknown): string {
  if (typeof user !== "string") throw new HttpError(400, "Choose a user.");
  const session = randomUUID();
  usersBySession.set(session, user);
  return session;
}

export function userOf(request: Request): string {
  const user = usersBySession.get(request.get("Authorization")?.replace("Bearer ", "") ?? "");
  if (!user) throw new HttpError(401, "Log in first.");
  return user;
}

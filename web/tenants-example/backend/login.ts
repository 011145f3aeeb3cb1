// A demo login WITHOUT A PASSWORD, whose sessions last until a logout or a restart.
// Replace this file with the login of your application.

import { randomUUID } from "node:crypto";
import type { Request } from "express";
import { HttpError } from "./http_error.ts";

const usersBySession = new Map<string, string>();
const sessionOf = (request: Request) => request.get("Authorization")?.replace("Bearer ", "") ?? "";

/** Returns the ID of a new session. */
export function logIn(user: unknown): string {
  if (typeof user !== "string") throw new HttpError(400, "Choose a user.");
  const session = randomUUID();
  usersBySession.set(session, user);
  return session;
}

export function logOut(request: Request) {
  usersBySession.delete(sessionOf(request));
}

export function userOf(request: Request): string {
  const user = usersBySession.get(sessionOf(request));
  if (!user) throw new HttpError(401, "Log in first.");
  return user;
}

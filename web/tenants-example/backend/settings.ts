/** Returns an environment variable that the script `start` sets. */
export function setting(name: "STORE" | "PORT" | "JWT_KEY_FILE" | "GATEWAY_URL"): string {
  const value = process.env[name];
  if (!value) throw new Error(`the environment variable ${name} is not set`);
  return value;
}

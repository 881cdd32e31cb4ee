/** An HTTP response. */
export interface HttpAnswer {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

/** What the `session` function of a mount receives. It MUST check the CSRF token of cross-site requests. */
export interface SessionSource {
  /** The `cookie` header. */
  readonly cookie: string | undefined;
  /** The `_csrf_token` parameter. */
  readonly csrfToken: string | undefined;
  /** Whether the page has the origin of the socket, or is another origin of its host that `checkOrigin` lists. */
  readonly sameOrigin: boolean;
}

export function json(status: number, body: object, more: HttpAnswer["headers"] = {}): HttpAnswer {
  const type = "application/json; charset=utf-8";
  const headers = { ...more, "content-type": type, "cache-control": "no-store" };
  return { status, headers, body: `${JSON.stringify(body)}\n` };
}

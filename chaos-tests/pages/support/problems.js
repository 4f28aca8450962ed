/** Collects what no page may do: console errors, uncaught exceptions, CSP violations, requests to foreign addresses. */

/** The origins of the clusters, proxies and servers that this process uses. All others are foreign. */
export const ownOrigins = new Set();

/** Watches all pages and service workers of a browser context. */
export class Problems {
  #found = [];
  #allowed = [];

  constructor(context) {
    // The context and a service worker may both report the same message.
    const seen = new WeakSet();
    const onConsole = (message) => {
      if (message.type() !== 'error' || seen.has(message)) return;
      seen.add(message);
      const kind = /Content.Security.Policy/i.test(message.text()) ? 'CSP violation' : 'console error';
      this.#found.push(`${kind}: ${message.text()} (${message.location().url})`);
    };
    context.on('console', onConsole);
    context.on('serviceworker', (worker) => worker.on('console', onConsole));
    context.on('weberror', (event) => this.#found.push(`exception: ${event.error().stack || event.error()}`));
    context.on('request', (request) => {
      const url = new URL(request.url());
      if (/^https?:$/.test(url.protocol) && !ownOrigins.has(url.origin)) this.#found.push(`foreign request: ${url}`);
    });
  }

  /** Accepts earlier and later problems that match one of the regular expressions. */
  allow(...patterns) {
    this.#allowed.push(...patterns);
  }

  /** Accepts the console errors that Chromium logs for responses with these statuses. */
  allowStatus(...statuses) {
    this.allow(...statuses.map((status) => new RegExp(`Failed to load resource: .* status of ${status}\\b`)));
  }

  /** Accepts the console errors that Chromium logs for requests that fail in the network. */
  allowNetworkErrors() {
    this.allow(/^console error: .*net::ERR_/, /^console error: An unknown error occurred when fetching the script/);
  }

  /** The problems so far that are not allowed. */
  list() {
    return this.#found.filter((problem) => !this.#allowed.some((pattern) => problem.search(pattern) >= 0));
  }

  /** Throws if there is a problem that is not allowed. */
  assertNone() {
    const problems = [...new Set(this.list())];
    if (problems.length > 0) {
      throw new Error(`The page had problems; if the story expects one, allow it:\n  ${problems.join('\n  ')}`);
    }
  }
}

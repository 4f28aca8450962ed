/** Types that the staff pages share. Browsers never load this file. */
import type english from './texts/en.js';

export type TextKey = keyof typeof english;
export type Texts = Record<TextKey, string | (Partial<Record<Intl.LDMLPluralRule, string>> & { other: string })>;

/** `text` and `filled` of `texts.js`, for a page that has its own texts. */
export interface PageTexts<Key> {
  text(key: Key, count?: number): string;
  filled(key: Key, values: Record<string, string | number>): unknown[];
}

/** An amount in the currency's minor unit. */
export interface Money {
  amount: number;
  currency: string;
}

/** The response of `/v1/session`. */
export interface Session {
  name: string;
  role: string;
  venues: string[];
  expires_at: string;
  invited_by?: string;
}

/** An error response of the API. */
export interface Problem {
  code: string;
  detail: string;
  errors?: { pointer?: string; detail?: string; left?: number }[];
}

export interface RequestOptions {
  body?: object;
  /** The `Idempotency-Key`. */
  key?: string;
  /** Omits the header without which the cookie does not count. */
  anonymous?: boolean;
  /** Further headers, such as `If-Match`. */
  headers?: Record<string, string>;
  timeoutMs?: number;
  /** Receives the headers of a successful response. */
  onHeaders?: (headers: Headers) => void;
}

export interface Settings {
  session: Session;
  signInKey: string;
  locale: string;
  theme: string;
  direction: string;
  /** The only products that the gate of a venue admits, and its door. */
  checkpoint: { venue: string; products?: string[]; door?: string };
  /** How far the server's clock is ahead of the phone's, and the server's time when that was measured. */
  clock: { offset: number; at: number };
}

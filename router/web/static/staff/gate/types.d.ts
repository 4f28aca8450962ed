/** Types of the gate. Times are milliseconds since 1970 by the server's clock. Browsers never load this file. */
import type { Session } from '../types.js';

export type Direction = 'entry' | 'exit';

/** A ticket type, as the gate bundle and admission responses describe it. */
export interface Unit {
  type?: string;
  name?: string;
  proof_required?: boolean;
  re_entry?: boolean;
}

/** The response of `GET /v1/venues/{venue}/gate-bundle`. */
export interface BundleResponse {
  text: string;
  venue_name: string;
  time_zone: string;
  exits_scanned?: boolean;
  units?: (Unit & { tag: number })[];
}

/** A gate bundle with its text parsed. */
export interface Bundle extends Omit<BundleResponse, 'text'> {
  venueNumber: number;
  fetchedAt: number;
  /** Public keys by their numbers. */
  keys: Map<number, Uint8Array<ArrayBuffer>>;
  /** Void tickets, each as `booking/number`. */
  voided: Set<string>;
}

/** The content of a QR code. */
export interface Claims {
  key: number;
  ticket: string;
  venueNumber: number;
  /** `booking/number`, as in `Bundle.voided`. */
  position: string;
  from: number;
  until: number;
  unitTag: number;
  signed: Uint8Array<ArrayBuffer>;
  signature: Uint8Array<ArrayBuffer>;
}

/** What the gate knows about a scanned text without the server. */
export interface Reading {
  /** The text to send to the server. */
  text: string;
  /** Ticket id; empty if the text has none. */
  ticket: string;
  claims?: Claims;
  /** Why the ticket cannot be admitted offline. Without a refusal, the signature of `claims` is valid. */
  refusal?: Verdict;
}

export type Verdict =
  | 'accepted'
  | 'left'
  | 'used'
  | 'cancelled'
  | 'early'
  | 'late'
  | 'full'
  | 'notInside'
  | 'otherVenue'
  | 'unknown'
  | 'forged'
  | 'unreadable'
  | 'keyboard'
  | 'unchecked'
  // The following are results of the gate's own actions, not of a ticket.
  | 'undone'
  | 'notUndone'
  | 'notSaved';

/** What a result screen shows. */
export interface Outcome {
  verdict: Verdict;
  unit?: Unit;
  from?: number;
  until?: number;
  first?: { at: number; gate: string };
  party?: Admission['party'];
  /** Whether "Let in anyway" is offered. */
  canOverride?: boolean;
}

/** A scan in IndexedDB. */
export interface Scan {
  /** The `device_seq`. IndexedDB assigns it, and never assigns a number twice. */
  seq: number;
  device: string;
  venue: string;
  gate: string;
  text: string;
  ticket: string;
  direction: Direction;
  letIn: boolean;
  at: number;
  /** What the gate showed. */
  outcome: Outcome;
  /** The request that the server has not yet confirmed. */
  todo?: 'upload' | 'annul';
  /** Whether a request with this scan may have reached the server. */
  requested?: boolean;
  /** The phone's time at which an online check began that has not ended. */
  checkingSince?: number;
  undone?: boolean;
  /** Whether the gate admitted the visitor offline, and the server refused the scan later. */
  conflict?: boolean;
}

export type NewScan = Omit<Scan, 'seq' | 'device'>;

/** The server's result for a scan. */
export interface Admission {
  result: 'accepted' | 'duplicate' | 'rejected' | 'annulled';
  reason?: string;
  device: string;
  gate: string;
  direction: Direction;
  at?: string;
  first?: { at: string; gate: string };
  admits?: Unit & { unit: string; slot: string };
  party?: { position: number; size: number; unused: number };
}

/** The response of `GET /v1/venues/{venue}/occupancy`. */
export interface Occupancy {
  day: string;
  entered: number;
  inside: number;
  building_capacity: number;
}

/** A line in the list of a ticket's scans. */
export interface Passage {
  at: number;
  gate: string;
  direction: Direction;
}

export interface Result {
  outcome: Outcome;
  scan?: Scan;
  /** Whether "Let in anyway" was tapped once. */
  confirming?: boolean;
  /** The position among the examples of "Try screens and sounds". */
  example?: number;
}

export interface State {
  screen: 'scan' | 'menu' | 'type' | 'details';
  /** Covers the screen while it is set. */
  result?: Result;
  last?: Scan;
  checking?: boolean;
  session?: Session;
  /** Whether the server refuses the session. */
  sessionEnded?: boolean;
  online: boolean;
  unsent: number;
  bundle?: Bundle;
  occupancy?: Occupancy;
  direction: Direction;
  lamp?: boolean;
  hasLamp?: boolean;
  /** Today's admissions, for the menu. */
  today?: Scan[];
  signOutFailed?: boolean;
  passages?: Passage[];
}

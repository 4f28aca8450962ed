/** Types of the gate. Times are milliseconds since 1970 by the server's clock. Browsers never load this file. */
import type { Session } from '../types.js';

export type Direction = 'entry' | 'exit';

/** A ticket type, as the gate bundle and admission responses describe it. */
export interface Unit {
  type?: string;
  name?: string;
  proof_required?: boolean;
  /** Only a pass can admit several people with one code. */
  pax?: number;
  re_entry?: boolean;
  product_name?: string;
  /** Whether its tickets bear a name. */
  named?: boolean;
}

/** The only products that the gate admits, never an empty list; and its door. */
export interface Checkpoint {
  products?: string[];
  door?: string;
}

export interface Door {
  product: string;
  id: string;
  name: string;
  valid: 'slot' | 'day';
  early_entry_minutes: number;
}

/** The passes that were sold with the same terms. */
export interface Edition {
  edition: number;
  name: string;
  days: number;
  use_within_days: number;
  entries: 'once_per_venue' | 'once_per_day';
  valid_from: 'first_scan' | 'sale';
  id_required: boolean;
  pax: number;
  products?: string[];
  void?: [booking: number, pass: number][];
  used?: [booking: number, pass: number, firstDay: string, hasEnteredHere: boolean][];
  /** Passes that were sold before this day may be missing in the lists. */
  complete_from?: string;
}

/** Personal data, which only an online check returns. */
export interface Visitor {
  name?: string;
  name_missing?: boolean;
  unavailable?: boolean;
  answers?: { label: string; value: string | boolean }[];
}

/** The response of `GET /v1/venues/{venue}/gate-bundle`. */
export interface BundleResponse {
  text: string;
  venue_name: string;
  time_zone: string;
  exits_scanned?: boolean;
  units?: (Unit & { tag: number; product: string; product_name: string })[];
  doors?: Door[];
  passes?: {
    issuers?: { number: number; keys: { key: number; public: string }[]; editions: Edition[] }[];
    /** Numbers of the venues whose passes the server could not read. */
    missing?: number[];
    /** For each service day that begins after midnight: the minute at which it begins. */
    day_starts?: Record<string, number>;
  };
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
  /** Only for a pass. Its `from` is the day of its sale. */
  edition?: number;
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
  | 'otherProduct'
  | 'expired'
  | 'visited'
  | 'doubtful'
  | 'unknown'
  | 'forged'
  | 'unreadable'
  | 'keyboard'
  | 'unchecked'
  // The following are results of the gate's own actions, not of a ticket.
  | 'setup'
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
  /** The last day of a pass, as its midnight in UTC. */
  lastDay?: number;
  visitor?: Visitor;
  party?: Admission['party'];
  /** Whether "Let in anyway" is offered. */
  canOverride?: boolean;
}

/** A scan in IndexedDB. */
export interface Scan extends Checkpoint {
  /** The `device_seq`. IndexedDB assigns it, and never assigns a number twice. */
  seq: number;
  device: string;
  venue: string;
  gate: string;
  text: string;
  ticket: string;
  direction: Direction;
  letIn: boolean;
  isPass?: boolean;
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

export type Attempt = Checkpoint & Pick<Scan, 'at' | 'direction' | 'letIn'>;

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
  pass?: { name: string; id_required: boolean; pax: number; use_by: string; last_day?: string };
  visitor?: Visitor;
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
  checkpoint: Checkpoint;
  lamp?: boolean;
  hasLamp?: boolean;
  /** Today's admissions, for the menu. */
  today?: Scan[];
  signOutFailed?: boolean;
  passages?: Passage[];
}

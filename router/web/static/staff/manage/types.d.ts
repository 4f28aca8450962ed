/** Types of the manager's page, and the parts of the API's responses that it uses. Browsers never load this file. */
import type { Terms } from '../office/terms.js';
import type { Money, Session } from '../types.js';
import type { Editor } from './editor.js';
import type { KINDS } from './kinds.js';
import type english from './texts/en.js';

export type TextKey = keyof typeof english;
/** An object of a catalogue file or a form, whose fields are handled by name. */
export type Part = Record<string, any>;
/** The parameters of the address that a screen was opened with. */
export type Given = Record<string, string | undefined>;
export type Parameters = Record<string, string | number | boolean | undefined>;

/** What `open` of a module in `screens/` returns. */
export interface Screen {
  view(): unknown;
  /** Selects the element that gets the focus, in place of the heading. */
  focus?: string;
  /** Whether the screen is kept when it is left. */
  isUnsaved?(): boolean;
}

export interface Page {
  draw(): void;
  /** Selects the element that gets the focus as soon as nothing is loading. */
  focus?: string;
  message?: unknown;
  /** For the screen that opens next. */
  next: { focus?: string; message?: unknown };
  signedOut?: boolean;
}

export interface Museum {
  catalogue: Catalogue;
  session: Session;
}

export interface Kind {
  /** Attributes of the input element. */
  input?: Record<string, string>;
  read?(typed: string): unknown;
  /** The value as it is typed. */
  edit?(value: any): string;
  /** The value as it is read. */
  show?(value: any): string;
  /** What to say if `read` fails. */
  wrong?: TextKey;
  example?(): string;
}

export interface Field {
  label: unknown;
  kind?: keyof typeof KINDS;
  hint?: TextKey;
  required?: boolean;
  /** Default: 0. */
  min?: number;
  max?: number;
  /** Value and name of each choice. */
  options?: string[][];
  /** The values of a list whose names are the texts `KEY_VALUE`. In place of `kind` and `options`. */
  choices?: string[];
  /** For a field whose value is not stored as it is: the value that it shows, and how it stores another. */
  shown?: unknown;
  store?(value: any): unknown;
  /** What a missing value means. */
  fallback?: unknown;
  /** Returns what is wrong with a value, if anything. */
  check?(value: any): unknown;
}

/** The part of the catalogue that an editor edits. */
export interface Subject {
  /** The list that has the part. Without it, the venue is patched: itself, or its property `patch`. */
  list?: 'products' | 'goods';
  patch?: string;
  title(part?: Part): string;
  pick(catalogue: Catalogue): Part | undefined;
  /** The form's first values if the part does not exist and may be made. */
  fresh?: Part;
  remove?: TextKey;
  fields(values: Part, editor: Editor): unknown;
  /** Completes a copy of the form's values before they are sent. */
  finish?(values: Part): Part;
}

export interface Change {
  path: (string | Part)[];
  before?: any;
  after?: any;
  /** Whether a whole item of a list was added or removed. */
  isRow?: boolean;
}

export interface Report {
  name: [label: string, nameOf: (row: Part) => unknown];
  rows: Part[];
  columns: [label: string, value: (row: Part) => number, format: (value: number) => string][];
  bar?: [label: string, size: (row: Part) => number][];
}

export interface Product extends Part {
  id: string;
  units: Part[];
}

export interface Catalogue extends Part {
  time_zone: string;
  currency: string;
  opening: { days: string[]; from: string; to: string }[];
  products: Product[];
  goods?: Part[];
  seller?: Part;
}

export interface Slot {
  id: string;
  product: string;
  starts_at: string;
  status: string;
  capacity: number;
  planned_capacity: number;
  vacancies: number;
  held: number;
  confirmed: number;
  closed_by_staff: boolean;
  dropped: boolean;
}

export interface Day {
  day: string;
  status: 'open' | 'closed' | 'no_opening' | 'not_planned';
  slots: number;
  confirmed: number;
  nearly_full: number;
  full: number;
  closed_slots: number;
}

export interface Booked {
  bookings: number;
  people: number;
  amount: Money;
  unreachable: number;
  in_bundles: number;
  holds: number;
  held_people: number;
  admitted: number;
  complete: boolean;
  channels: { channel: string; people: number; amount: Money }[];
  days: { day: string; people: number; amount: Money }[];
}

export interface Preview {
  dropped: Booked;
  over_capacity: { product: string; starts_at: string; held: number; confirmed: number; over: number }[];
  over_capacity_count: number;
  old_prices: { product: string; unit: string; quantity: number }[];
  bundles: { name: string }[];
}

export interface Today {
  day: string;
  now: string;
  sales: {
    amount: Money;
    refunds: Money;
    channels: { channel: string; tickets: number; amount: Money }[];
    methods: { method: string; amount: Money }[];
  };
  week_before: Money;
  hours: { starts_at: string; amount: Money; entered: number; inside: number }[];
  people: { inside: number; building_capacity: number; exits_scanned: boolean };
  next_slots: Slot[];
  tours_at_risk: {
    slot: string;
    product: string;
    starts_at: string;
    confirmed: number;
    min_to_run: number;
    cutoff_at: string;
  }[];
}

export interface Attention {
  order: string;
  venue: string;
  reason: string;
  amount: Money;
}

export interface Drawer {
  drawer: string;
  opened_at: string;
  closed_at?: string;
  sales: Money;
  expected: Money;
  difference?: Money;
}

/** A good or a fee of a sale. */
export interface Extra {
  name: string;
  quantity: number;
  total: Money;
  line?: number;
  cancelled?: boolean;
}

export interface Booking {
  reference: string;
  status: string;
  channel: string;
  lines: { slot: string; unit: string; quantity: number; total: Money; pax?: number; cancelled?: boolean }[];
  goods?: Extra[];
  fees?: (Extra & { fee: string })[];
  total: Money;
  people: number;
  created_at: string;
  confirmed_at?: string;
  paid_by?: string;
  drawer?: string;
  order?: { reference: string; venue: string };
}

/** A booking or an order. */
export interface Sale extends Pick<Booking, 'status' | 'goods' | 'fees'> {
  id: string;
  total: Money;
  lines?: Booking['lines'];
  terms?: { product: string; refund?: Terms; change?: Terms }[];
  legs?: { venue: string; items?: Booking['lines']; terms?: Sale['terms'] }[];
  tickets?: { id: string; status: string; unit: string; slot?: string; venue?: string; pass?: Part }[];
  counter_payment?: { method: string; amount: Money; returned: Money; owed: Money };
  refunds?: { amount: Money; status: string }[];
}

export interface Owed {
  kind: string;
  booking?: string;
  gift_card?: number;
  amount: Money;
  since: string;
}

export interface Invoice {
  number: string;
  kind: string;
  issued_at: string;
  total: Money;
  notice?: string;
}

export interface PromoCode {
  code: string;
  basis_points?: number;
  amount?: Money;
  limit?: number;
  used: number;
  disabled: boolean;
  venues: string[];
  products: string[];
  visits_from?: string;
  visits_through?: string;
  valid_from?: string;
  valid_until?: string;
}

export interface GiftCard {
  number: number;
  code?: string;
  last4: string;
  status: string;
  balance: Money;
  value: Money;
  issued_at: string;
  expires_at?: string;
  booking?: string;
  debits?: { order: string; at: string; amount: Money; returned: Money }[];
}

/** A token, or with `label` a sign-in link. */
export interface Member {
  name: string;
  role: string;
  created_by: string;
  created_at: string;
  revocable: boolean;
  label?: string;
  used?: boolean;
  expires_at?: string;
}

export interface AuditLine {
  at: string;
  actor: { name: string; role: string; address: string };
  operation: string;
  about: string;
  refused?: string;
}

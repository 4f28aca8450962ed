/**
 * Reads a scanned text and checks its signature. `GET /v1/venues/{venue}/ticket-keys` documents the bytes of a code.
 * @import { Bundle, Claims, Reading } from './types.js'
 */
import { fromHex } from './bundle.js';
import { issuerOf } from './passes.js';

const ALPHABET = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';
const PREFIX = 'RT1:';
const CODE_LENGTH = 164;
const CONTEXT = new TextEncoder().encode('rotunda ticket 1\0');

/** Characters that arrive and that were meant, if a hand scanner has another keyboard layout; as in `scanned_code.rs`. */
const KEYBOARDS = [
  ['', ''],
  ['YZ', 'ZY'],
  ['AQWZ?,&É"\'(-È_ÇÀ§!', 'QAZWMM123456789068'],
  ['AQWZ:!@#$%^&*()', 'QAZWM1234567890'],
  ['!"§$%&/()=', '1234567890'],
  ['YZ!"§$%&/()=', 'ZY1234567890'],
];

/** @param {string} text In capitals. */
const withoutLookalikes = (text) => text.replace(/[IL]/g, '1').replace(/O/g, '0');

/** Whether a ticket id's number, which begins at its 17th character, is 0xf000 or more, as that of a pass is. */
export const mayBePass = (/** @type {string} */ ticket) => /^.{16}[YZ]/.test(ticket);

/**
 * @param {string} body A code without its prefix.
 * @returns {Claims | undefined}
 */
function decode(body) {
  const values = [...body].map((character) => ALPHABET.indexOf(character));
  if (values.includes(-1)) return undefined;
  const bits = values.map((value) => value.toString(2).padStart(5, '0')).join('');
  const number = (/** @type {number} */ from, /** @type {number} */ to) => parseInt(bits.slice(from * 8, to * 8), 2);
  const bytes = Uint8Array.from({ length: 100 }, (_, index) => number(index, index + 1));
  return {
    key: number(0, 2),
    ticket: bits.slice(16, 176).replace(/.{5}/g, (group) => ALPHABET.charAt(parseInt(group, 2))),
    venueNumber: number(2, 6),
    position: `${number(6, 12)}/${number(12, 14)}`,
    from: number(22, 26) * 60_000,
    until: number(26, 30) * 60_000,
    unitTag: number(30, 32),
    edition: number(26, 30) === 0 ? number(30, 36) : undefined,
    signed: Uint8Array.from([...CONTEXT, ...bytes.slice(0, 36)]),
    signature: bytes.slice(36),
  };
}

/**
 * @param {Claims} claims
 * @param {Uint8Array<ArrayBuffer>} publicKey
 */
async function isSigned({ signature, signed }, publicKey) {
  try {
    const key = await crypto.subtle.importKey('raw', publicKey, 'Ed25519', false, ['verify']);
    return await crypto.subtle.verify('Ed25519', key, signature, signed);
  } catch {
    return (await import('../../vendor/ed25519.js')).verifyAsync(signature, signed, publicKey);
  }
}

/**
 * A pass is signed by the museum that sold it.
 * @param {Claims} claims
 * @param {Bundle | undefined} bundle
 */
function keyOf(claims, bundle) {
  if (claims.venueNumber === bundle?.venueNumber) return bundle.keys.get(claims.key);
  const found = issuerOf(claims, bundle)?.keys.find(({ key }) => key === claims.key);
  return found && claims.edition !== undefined ? fromHex(found.public) : undefined;
}

/**
 * @param {string} scanned
 * @param {Bundle | undefined} bundle
 * @returns {Promise<Reading>}
 */
export async function readCode(scanned, bundle) {
  const text = scanned.trim();
  const capitals = text.toUpperCase();
  if (capitals.length !== CODE_LENGTH || !capitals.startsWith('RT')) {
    const id = withoutLookalikes(capitals.replace(/[\s-]/g, ''));
    // A ticket id has no signature, so only the server can check it. Other texts may be private, and are dropped.
    if (/^[0-9A-TV-Z]{32}$/.test(id)) return { text: id, ticket: id, refusal: 'unchecked' };
    return { text: '', ticket: '', refusal: 'unreadable' };
  }
  const body = capitals.slice(PREFIX.length);
  let canVerify = isSecureContext;
  for (const [typed = '', meant = ''] of KEYBOARDS) {
    const retyped = withoutLookalikes([...body].map((key) => meant[typed.indexOf(key)] ?? key).join(''));
    const claims = decode(retyped);
    const key = claims && keyOf(claims, bundle);
    if (key && canVerify && (await isSigned(claims, key).catch(() => (canVerify = false)))) {
      return { text: PREFIX + retyped, ticket: claims.ticket, claims };
    }
  }
  if (!capitals.startsWith(PREFIX)) return { text, ticket: '', refusal: 'keyboard' };
  const claims = decode(withoutLookalikes(body));
  if (!claims) return { text, ticket: '', refusal: 'unreadable' };
  const reading = { text, ticket: claims.ticket, claims };
  const isForeign = bundle && claims.venueNumber !== bundle.venueNumber;
  if (isForeign && claims.edition === undefined) return { ...reading, refusal: 'otherVenue' };
  // A key that the bundle lacks is newer than the bundle, or retired.
  return { ...reading, refusal: canVerify && keyOf(claims, bundle) ? 'forged' : 'unchecked' };
}
